/**
 * The JSON of responses, as records. A method {@code of} makes each from its domain type. Members
 * are camelCase, times RFC 3339, durations ISO 8601, peer ids base58. A member without a value is
 * {@code null}, except in events, where it is absent. The contract describes each member.
 */
@NullMarked
package io.grapevine.rest.model;

import org.jspecify.annotations.NullMarked;
