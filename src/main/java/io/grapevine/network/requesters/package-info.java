/**
 * What the requesters of a private network do together. {@code KeyClaims} keeps idempotency keys
 * unique, {@code Parcels} moves jobs to an heir, and {@code Heirs} knows where a job may be since.
 */
@NullMarked
package io.grapevine.network.requesters;

import org.jspecify.annotations.NullMarked;
