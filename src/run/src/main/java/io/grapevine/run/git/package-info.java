/**
 * What a run needs to know of git: which files it tracks, and a generated {@code .git} with which
 * git answers at the worker as it does at the requester. The user's own git program reads the
 * repository; the worker never starts git.
 */
@NullMarked
package io.grapevine.run.git;

import org.jspecify.annotations.NullMarked;
