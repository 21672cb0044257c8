/**
 * The commands {@code run}, {@code logs}, {@code fetch} and their relatives, as the peer carries
 * them out for a client of its socket. They ask {@code Runs} for a change, and show what follows.
 * None of them moves a run forward, so a client may leave at any moment.
 */
@NullMarked
package io.grapevine.run.command;

import org.jspecify.annotations.NullMarked;
