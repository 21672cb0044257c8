/**
 * The way back: lands the results of a run in the user's folder, and puts into words what has
 * happened. The decisions about single files are those of {@code io.grapevine.run.folder}.
 */
@NullMarked
package io.grapevine.run.receive;

import org.jspecify.annotations.NullMarked;
