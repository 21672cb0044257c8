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
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** An entry in the history of a job. All members but the first three depend on the kind. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record EventView(
    int sequence,
    Kind kind,
    Instant at,
    @Nullable Integer recipients,
    @Nullable String worker,
    @Nullable String workerName,
    @Nullable RefusalReason reason,
    @Nullable Integer attempt,
    @Nullable ProgressView progress,
    @Nullable AttemptEnd end,
    @Nullable String detail,
    @Nullable String requester,
    @Nullable String requesterName,
    @Nullable JobStatus status,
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
          progress =
              new ProgressView(
                  reported.progress().percent(), reported.progress().message(), reported.at());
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
