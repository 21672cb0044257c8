/**
 * Turns a directory into a tree of blocks and back: at the requester before and after a run, and at
 * the worker around the command.
 */
@NullMarked
package io.grapevine.run.folder;

import org.jspecify.annotations.NullMarked;
