package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One event of a job, as JSON: the schema {@code JobEvent} of the contract.
 *
 * @param sequence the event's position among the events of the job, from 1
 * @param step the protocol step, 1 to 6; absent if the event is not part of a step
 * @param members the additional JSON members, which depend on the event's kind
 */
public record JobEventView(
    int sequence,
    EventKind kind,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Integer step,
    Instant at,
    @JsonAnyGetter Map<String, Object> members) {

  /** The kinds of events, with their protocol steps as numbered in masa-oracle issue 507. */
  public enum EventKind {
    SUBMITTED(null),
    RELEASED(null),
    DEFERRED(null),
    RESUMED(null),
    OFFER_ANNOUNCED(1),
    BID_RECEIVED(2),
    BID_REFUSED(2),
    AWARDED(3),
    ATTEMPT_STARTED(3),
    PAYLOAD_SENT(4),
    PROGRESS_REPORTED(null),
    CONTACT_CHANGED(null),
    ATTEMPT_ENDED(null),
    FAILED_OVER(5),
    FANNED_OUT(null),
    RESULT_ACKNOWLEDGED(6),
    OUTCOME_BROADCAST(6),
    CONCLUDED(null);

    final @Nullable Integer step;

    EventKind(@Nullable Integer step) {
      this.step = step;
    }
  }
}
