/**
 * Keeps the worker's copies of projects: brings them up to date, and finds what commands have
 * changed.
 */
@NullMarked
package io.grapevine.run.workspace;

import org.jspecify.annotations.NullMarked;
