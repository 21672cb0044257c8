/**
 * The HTTP API. Controllers call the {@link io.grapevine.coordination.CoordinationService} and
 * answer with records of {@link io.grapevine.rest.model} or problems of {@link
 * io.grapevine.rest.problem}.
 *
 * <p>{@code SubmissionReader} reads and checks jobs and batches, {@code EventStreams} sends live
 * events, and {@code RequesterForwarding} forwards calls to the peer that has the job. {@link
 * io.grapevine.rest.server} has the web server and its filters, {@link io.grapevine.rest.access}
 * checks keys, and {@link io.grapevine.rest.Contract} is the OpenAPI contract.
 */
@NullMarked
package io.grapevine.rest;

import org.jspecify.annotations.NullMarked;
