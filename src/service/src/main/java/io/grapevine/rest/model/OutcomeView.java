package io.grapevine.rest.model;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.rest.model.JobView.FailureView;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An outcome in the ledger of this peer. */
public record OutcomeView(
    long position,
    Instant heardAt,
    boolean conflicting,
    UUID jobId,
    String type,
    JobStatus status,
    String requester,
    @Nullable String requesterName,
    @Nullable String worker,
    @Nullable String workerName,
    int attempts,
    @Nullable FailureView failure,
    @Nullable String resultDigest,
    @Nullable Usage usage,
    long reward,
    long envelope,
    int place) {

  public static OutcomeView of(LedgerEntry entry, PeerNames names) {
    Outcome outcome = entry.outcome();
    Receipt receipt = outcome.receipt();
    return new OutcomeView(
        entry.sequence(),
        entry.receivedAt(),
        entry.conflicting(),
        outcome.job().value(),
        outcome.type().name(),
        outcome.status(),
        outcome.requester().toString(),
        Views.name(names, outcome.requester()),
        Views.text(outcome.worker()),
        Views.name(names, outcome.worker()),
        outcome.attempts(),
        FailureView.of(outcome.failure()),
        receipt == null ? null : receipt.result().hex(),
        receipt == null ? null : receipt.usage(),
        outcome.reward(),
        entry.envelope(),
        entry.place());
  }
}
