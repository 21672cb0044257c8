package io.grapevine.coordination.store;

/** Signals that an idempotency key is already in use. */
public final class KeyTakenException extends RuntimeException {}
