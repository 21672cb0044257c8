/**
 * The program {@code grapevine}. Its commands run without Spring, so that they answer at once.
 * {@code commands} parses and runs them, {@code client} talks to the user and to the peer, and
 * {@code launcher} installs the program and chooses the options of the JVM.
 */
@NullMarked
package io.grapevine.cli;

import org.jspecify.annotations.NullMarked;
