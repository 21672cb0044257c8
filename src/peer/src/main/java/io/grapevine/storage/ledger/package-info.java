/**
 * The ledger of outcomes in SQL: {@link io.grapevine.storage.ledger.SqlOutcomeLedger} implements
 * {@code OutcomeLedger}.
 */
@NullMarked
package io.grapevine.storage.ledger;

import org.jspecify.annotations.NullMarked;
