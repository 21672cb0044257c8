package io.grapevine.coordination.directory;

/**
 * An error in a payload.
 *
 * @param pointer the location, as a JSON Pointer (RFC 6901); empty for the whole payload
 * @param detail a human-readable description
 */
public record PayloadError(String pointer, String detail) {}
