/**
 * The interface of work types: implement {@link io.grapevine.work.WorkHandler}. With the values in
 * {@code job}, it is all that a work type knows of its peer. The built-in work types use it like
 * any other.
 */
@NullMarked
package io.grapevine.work;

import org.jspecify.annotations.NullMarked;
