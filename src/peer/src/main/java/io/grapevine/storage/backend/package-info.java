/**
 * {@link io.grapevine.storage.backend.SqlBackend}, which assembles the store of a requester from
 * the layers below.
 */
@NullMarked
package io.grapevine.storage.backend;

import org.jspecify.annotations.NullMarked;
