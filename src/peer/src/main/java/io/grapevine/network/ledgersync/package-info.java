/**
 * Anti-entropy for the ledger of outcomes. {@link io.grapevine.network.ledgersync.LedgerSync}
 * fetches outcomes that gossip did not deliver from connected peers and serves the local ledger to
 * them.
 */
@NullMarked
package io.grapevine.network.ledgersync;

import org.jspecify.annotations.NullMarked;
