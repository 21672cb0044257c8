/** What every command needs: the terminal of the user, and an HTTP client that finds their peer. */
@NullMarked
package io.grapevine.cli.client;

import org.jspecify.annotations.NullMarked;
