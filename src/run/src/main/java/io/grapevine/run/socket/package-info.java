/**
 * The private socket between the command {@code grapevine} and the user's own peer. It knows
 * nothing about runs: a client sends what a process has (arguments, directory, environment, streams
 * and signals), and gets output and an exit code. {@link io.grapevine.run.socket.Frame} describes
 * the protocol, which {@code _client.py} implements too.
 */
@NullMarked
package io.grapevine.run.socket;

import org.jspecify.annotations.NullMarked;
