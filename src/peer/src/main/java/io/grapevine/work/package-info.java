/**
 * The API for implementing work types; start with {@link io.grapevine.work.WorkHandler}. A work
 * type depends only on this package and the value types in {@code job}. The built-in work types use
 * the same API.
 */
@NullMarked
package io.grapevine.work;

import org.jspecify.annotations.NullMarked;
