/**
 * The storage interfaces for jobs, chiefly {@link io.grapevine.coordination.store.JobStore}, and
 * the encoding of job histories.
 */
@NullMarked
package io.grapevine.coordination.store;

import org.jspecify.annotations.NullMarked;
