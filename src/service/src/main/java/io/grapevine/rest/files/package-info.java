/** The HTTP calls for the files of jobs, which are uploaded and downloaded as trees. */
@NullMarked
package io.grapevine.rest.files;

import org.jspecify.annotations.NullMarked;
