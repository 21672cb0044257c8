/**
 * The commands {@code run}, {@code logs}, {@code fetch}, {@code lend} and their relatives. They are
 * HTTP clients of the user's peer, and keep a record of each run in the user's state directory.
 */
@NullMarked
package io.grapevine.run.command;

import org.jspecify.annotations.NullMarked;
