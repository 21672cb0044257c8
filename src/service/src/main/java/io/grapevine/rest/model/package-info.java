/**
 * Records for the JSON responses. Each has a static {@code of} method that creates it from its
 * domain type. Member names are camelCase, times are RFC 3339, durations are ISO 8601, and peer ids
 * are base58. A member without a value is {@code null}, except in events, where it is omitted. The
 * OpenAPI contract describes each member.
 */
@NullMarked
package io.grapevine.rest.model;

import org.jspecify.annotations.NullMarked;
