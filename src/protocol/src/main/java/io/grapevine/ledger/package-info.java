/**
 * The ledger: the outcomes that a peer has received, and the work of each peer in them. {@link
 * io.grapevine.ledger.OutcomeLedger} is the port.
 */
@NullMarked
package io.grapevine.ledger;

import org.jspecify.annotations.NullMarked;
