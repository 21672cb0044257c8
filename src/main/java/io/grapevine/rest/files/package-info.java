/** The front door for the files of commands: blocks, trees, and the standard streams of a job. */
@NullMarked
package io.grapevine.rest.files;

import org.jspecify.annotations.NullMarked;
