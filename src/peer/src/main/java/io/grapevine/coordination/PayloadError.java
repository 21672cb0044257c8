package io.grapevine.coordination;

/**
 * An error in a payload.
 *
 * @param pointer where, as a JSON Pointer (RFC 6901) into the payload; empty for the whole
 * @param detail what, for people
 */
public record PayloadError(String pointer, String detail) {}
