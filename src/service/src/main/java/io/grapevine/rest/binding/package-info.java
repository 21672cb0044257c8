/** Binds the JSON of requests to records with Jackson, and checks them with Bean Validation. */
@NullMarked
package io.grapevine.rest.binding;

import org.jspecify.annotations.NullMarked;
