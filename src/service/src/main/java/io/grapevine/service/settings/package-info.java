/** The settings of HTTP work types and of callbacks, which the starter does not have. */
@NullMarked
package io.grapevine.service.settings;

import org.jspecify.annotations.NullMarked;
