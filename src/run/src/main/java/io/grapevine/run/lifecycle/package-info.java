/**
 * The owner of the user's runs. {@link io.grapevine.run.lifecycle.Runs} opens, stops and retries
 * them, and a {@code RunDriver} takes each open run to its end, whether or not a terminal watches.
 */
@NullMarked
package io.grapevine.run.lifecycle;

import org.jspecify.annotations.NullMarked;
