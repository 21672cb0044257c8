/**
 * Turns a peer into Grapevine's own service. {@link io.grapevine.service.GrapevineService} starts
 * it. {@link io.grapevine.service.ServiceConfiguration} and the hooks in {@code
 * META-INF/spring.factories} may change the whole process, which a peer inside another application
 * never does.
 */
@NullMarked
package io.grapevine.service;

import org.jspecify.annotations.NullMarked;
