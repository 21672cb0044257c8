/**
 * The ports to the job store, of which {@link io.grapevine.coordination.store.JobStore} is the main
 * one, and the encoding of job histories.
 */
@NullMarked
package io.grapevine.coordination.store;

import org.jspecify.annotations.NullMarked;
