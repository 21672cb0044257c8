/** The HTTP calls for the files of jobs: blocks, and trees of files. */
@NullMarked
package io.grapevine.rest.files;

import org.jspecify.annotations.NullMarked;
