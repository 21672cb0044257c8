/**
 * The Java API through which an application submits jobs to the peer that runs inside it. Begin
 * with {@link io.grapevine.client.JobClient}.
 */
@NullMarked
package io.grapevine.client;

import org.jspecify.annotations.NullMarked;
