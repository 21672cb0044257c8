/** Stores a worker's results until their requesters have acknowledged them. */
@NullMarked
package io.grapevine.storage.results;

import org.jspecify.annotations.NullMarked;
