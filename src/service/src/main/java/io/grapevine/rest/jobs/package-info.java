/**
 * The HTTP endpoints for jobs and batches.
 *
 * <p>{@code SubmissionReader} reads and checks submissions, {@code EventStreams} sends server-sent
 * events, and {@code JobGate} checks that a client may use a job.
 */
@NullMarked
package io.grapevine.rest.jobs;

import org.jspecify.annotations.NullMarked;
