/** Converts what earlier builds have stored, so that no other package knows their forms. */
@NullMarked
package io.grapevine.storage.upgrade;

import org.jspecify.annotations.NullMarked;
