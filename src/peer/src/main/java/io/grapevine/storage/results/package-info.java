/** Stores a worker's results until their requesters have confirmed them. */
@NullMarked
package io.grapevine.storage.results;

import org.jspecify.annotations.NullMarked;
