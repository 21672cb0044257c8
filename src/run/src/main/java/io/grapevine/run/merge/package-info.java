/** Merges the changes of a run or a sweep into the user's folder, and undoes them. */
@NullMarked
package io.grapevine.run.merge;

import org.jspecify.annotations.NullMarked;
