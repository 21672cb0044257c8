package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.model.JobView.FailureView;
import io.grapevine.rest.model.JobView.ProgressView;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An entry in the history of a job. All members but the first three depend on the kind. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@Schema(
    name = "JobEvent",
    description =
        "An entry in the history of a job. Its kind decides which optional members it has.")
public record EventView(
    @Schema(description = "Counts from 1; the id in the live stream.") int sequence,
    Kind kind,
    Instant at,
    @Schema(description = "Peers that got the offer; 0 if none could be reached yet.")
        @Nullable Integer recipients,
    @Schema(description = "The worker that refused, was chosen or delivered.")
        @Nullable String worker,
    @Schema(description = "Name of that worker.") @Nullable String workerName,
    @Schema(description = "Of a refusal.") @Nullable RefusalReason reason,
    @Schema(description = "Attempt, counted from 1.") @Nullable Integer attempt,
    @Schema(description = "Of the attempt.") @Nullable ProgressView progress,
    @Schema(description = "Why the attempt ended.") @Nullable AttemptEnd end,
    @Schema(description = "For people.") @Nullable String detail,
    @Schema(description = "The peer that took the job over.") @Nullable String requester,
    @Schema(description = "Name of that requester.") @Nullable String requesterName,
    @Schema(description = "The outcome.") @Nullable JobStatus status,
    @Schema(description = "Why there is no result. Of an attempt, only if no other worker tries.")
        @Nullable FailureView failure) {

  /** The view of the entry at a place in the history, counted from 1. */
  public static EventView of(int sequence, JobEvent event, PeerNames names) {
    Members of = new Members();
    Kind kind = of.read(event);
    return new EventView(
        sequence,
        kind,
        event.at(),
        of.recipients,
        Views.text(of.worker),
        Views.name(names, of.worker),
        of.reason,
        of.attempt,
        of.progress,
        of.end,
        of.detail,
        Views.text(of.requester),
        Views.name(names, of.requester),
        of.status,
        of.failure);
  }

  /** The kinds of entries; also the names of the events in the live stream. */
  public enum Kind {
    SUBMITTED,
    RESUMED,
    OFFER_ANNOUNCED,
    BID_REFUSED,
    AWARDED,
    ATTEMPT_STARTED,
    PROGRESS_REPORTED,
    ATTEMPT_ENDED,
    CONCLUDED
  }

  /** The members that depend on the kind of the entry. */
  private static final class Members {
    private @Nullable Integer recipients;
    private @Nullable PeerId worker;
    private @Nullable RefusalReason reason;
    private @Nullable Integer attempt;
    private @Nullable ProgressView progress;
    private @Nullable AttemptEnd end;
    private @Nullable String detail;
    private @Nullable PeerId requester;
    private @Nullable JobStatus status;
    private @Nullable FailureView failure;

    Kind read(JobEvent event) {
      return switch (event) {
        case JobEvent.Submitted _ -> Kind.SUBMITTED;
        case JobEvent.Resumed resumed -> {
          requester = resumed.requester();
          yield Kind.RESUMED;
        }
        case JobEvent.OfferAnnounced offer -> {
          recipients = offer.recipients();
          yield Kind.OFFER_ANNOUNCED;
        }
        case JobEvent.BidRefused(_, _, Refusal refusal) -> {
          worker = refusal.worker();
          reason = refusal.reason();
          detail = refusal.detail();
          yield Kind.BID_REFUSED;
        }
        case JobEvent.Awarded award -> {
          attempt = award.attempt().number();
          worker = award.worker();
          yield Kind.AWARDED;
        }
        case JobEvent.AttemptStarted started -> {
          attempt = started.attempt().number();
          yield Kind.ATTEMPT_STARTED;
        }
        case JobEvent.ProgressReported reported -> {
          attempt = reported.attempt().number();
          progress = ProgressView.of(reported.progress(), reported.at());
          yield Kind.PROGRESS_REPORTED;
        }
        case JobEvent.AttemptEnded ended -> {
          attempt = ended.attempt().number();
          end = ended.end();
          detail = ended.detail();
          failure = FailureView.of(ended.verdict());
          yield Kind.ATTEMPT_ENDED;
        }
        case JobEvent.Concluded(_, _, Outcome outcome) -> {
          worker = outcome.worker();
          status = outcome.status();
          failure = FailureView.of(outcome.failure());
          yield Kind.CONCLUDED;
        }
      };
    }
  }
}
