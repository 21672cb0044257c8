/**
 * The {@code grapevine} command line. It either starts a peer, or calls a peer's REST API without
 * loading Spring.
 */
@NullMarked
package io.grapevine.cli;

import org.jspecify.annotations.NullMarked;
