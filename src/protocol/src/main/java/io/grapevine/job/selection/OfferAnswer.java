package io.grapevine.job.selection;

import io.grapevine.job.message.Bid;
import java.time.Instant;

/**
 * A worker's response to an offer, as recorded in a job's history.
 *
 * @param offer the id of the offer
 * @param at when the answer reached the requester
 * @param slots the number of slots in the {@link Bid}; 0 if the worker answered that it was busy
 */
public record OfferAnswer(long offer, Instant at, int slots) {}
