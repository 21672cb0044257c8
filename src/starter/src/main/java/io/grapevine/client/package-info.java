/**
 * The Java API through which an application submits jobs to its embedded peer. Start with {@link
 * io.grapevine.client.JobClient}.
 */
@NullMarked
package io.grapevine.client;

import org.jspecify.annotations.NullMarked;
