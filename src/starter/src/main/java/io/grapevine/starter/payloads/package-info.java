/**
 * Converts an application's objects to payloads and results, and back, and derives their JSON
 * schemas.
 */
@NullMarked
package io.grapevine.starter.payloads;

import org.jspecify.annotations.NullMarked;
