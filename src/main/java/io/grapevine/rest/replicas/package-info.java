/**
 * Makes lists, counts and the stream of all jobs cover a whole deployment. Behind a load balancer
 * each replica has only some of a client's jobs, so the one that is asked calls the others and
 * merges their answers (scatter-gather).
 *
 * <p>A replica is a requester that knows the client's key. It gets the client's own call over the
 * HTTP tunnel, with a proof in place of the key, and answers it with the same controller and the
 * same rights, but from its own data only. {@code Replicas} makes these calls, {@code JobPages}
 * merges pages, and {@code ReplicaStreams} follows event streams.
 */
@NullMarked
package io.grapevine.rest.replicas;

import org.jspecify.annotations.NullMarked;
