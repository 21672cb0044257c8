/**
 * The command {@code grapevine}. Its commands run without Spring, so that they answer at once; most
 * of them ask the peer that runs on this machine.
 */
@NullMarked
package io.grapevine.cli;

import org.jspecify.annotations.NullMarked;
