/**
 * What the requesters of a private network do together. {@code KeyClaims} keeps idempotency keys
 * unique, {@code ReplicaDirectory} knows which of them have the keys of a client, {@code
 * HandOverSender} moves jobs to a successor, and {@code HandOverChains} knows where a job may be
 * since.
 */
@NullMarked
package io.grapevine.network.requesters;

import org.jspecify.annotations.NullMarked;
