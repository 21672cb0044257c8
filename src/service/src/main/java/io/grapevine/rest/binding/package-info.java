/** Binds JSON request bodies to records with Jackson, and validates them with Bean Validation. */
@NullMarked
package io.grapevine.rest.binding;

import org.jspecify.annotations.NullMarked;
