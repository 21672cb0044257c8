/**
 * The values that all other packages share. A client submits a {@link io.grapevine.job.JobSpec}.
 * The requester publishes an {@link io.grapevine.job.message.Offer}, and workers answer with a
 * {@link io.grapevine.job.message.Bid} or a {@link io.grapevine.job.Refusal}. An {@link
 * io.grapevine.job.AttemptId} identifies each attempt, and an {@link io.grapevine.job.Outcome} ends
 * the job. The history consists of {@link io.grapevine.job.JobEvent}s, and {@link
 * io.grapevine.job.Job} is the state derived from them.
 */
@NullMarked
package io.grapevine.job;

import org.jspecify.annotations.NullMarked;
