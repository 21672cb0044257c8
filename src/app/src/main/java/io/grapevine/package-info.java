/** The application's entry point. All other code is in subpackages. */
@NullMarked
package io.grapevine;

import org.jspecify.annotations.NullMarked;
