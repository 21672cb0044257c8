/**
 * The ledger: the outcomes that a peer has received, and the work totals per peer derived from
 * them. {@link io.grapevine.ledger.OutcomeLedger} is the storage interface.
 */
@NullMarked
package io.grapevine.ledger;

import org.jspecify.annotations.NullMarked;
