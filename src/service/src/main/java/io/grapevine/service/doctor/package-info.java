/** Finds out why a peer does not do what its operator expects, and says what to change. */
@NullMarked
package io.grapevine.service.doctor;

import org.jspecify.annotations.NullMarked;
