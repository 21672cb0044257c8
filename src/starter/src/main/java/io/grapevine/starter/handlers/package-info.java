/**
 * Implements the API of {@code io.grapevine.client}. {@link
 * io.grapevine.starter.handlers.MethodHandler} makes a work type of a {@code @JobHandler} method,
 * and {@link io.grapevine.starter.handlers.PeerJobClient} is the {@code JobClient}.
 */
@NullMarked
package io.grapevine.starter.handlers;

import org.jspecify.annotations.NullMarked;
