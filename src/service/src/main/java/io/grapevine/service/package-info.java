/**
 * Runs a peer as a standalone service, started by {@link io.grapevine.service.GrapevineService}.
 * {@link io.grapevine.service.ServiceConfiguration} and the hooks in {@code
 * META-INF/spring.factories} may change process-wide state, which an embedded peer never does.
 */
@NullMarked
package io.grapevine.service;

import org.jspecify.annotations.NullMarked;
