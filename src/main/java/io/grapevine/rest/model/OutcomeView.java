package io.grapevine.rest.model;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.ledger.LedgerEntry;
import io.grapevine.ledger.ReceiptVerdict;
import io.grapevine.rest.model.JobView.FailureView;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Instant;
import java.util.Base64;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** An outcome in the ledger of this peer. */
@Schema(name = "Outcome", description = "The outcome of a job, as its requester broadcast it.")
public record OutcomeView(
    @Schema(description = "Position in the ledger of this peer, from 1.") long position,
    Instant heardAt,
    @Schema(
            description =
                "SHA-256 of this entry, in hexadecimal: of the ASCII text grapevine-ledger-1 and a"
                    + " line feed, previousHash, position (8 bytes), place (4 bytes) and the"
                    + " SHA-256 of the envelope.")
        String hash,
    @Schema(description = "Hash of the entry before; zeros for the first.") String previousHash,
    @Schema(
            description =
                "Whether the requester stated another outcome of this job before. Then it is not"
                    + " counted in totals.")
        boolean conflicting,
    @Schema(
            description =
                "State of the worker's signature. NONE: there is no receipt. UNCHECKED: not checked"
                    + " yet. SIGNED: valid. FORGED: invalid. STALE: valid, but it may have been"
                    + " counted before. Totals count only SIGNED.")
        ReceiptVerdict receipt,
    UUID jobId,
    @Schema(example = "echo") String type,
    @Schema(description = "One of the five outcomes.") JobStatus status,
    String requester,
    @Schema(description = "Name of the requester; null if unknown.") @Nullable String requesterName,
    @Schema(description = "The worker that delivered, or whose failure was final.")
        @Nullable String worker,
    @Schema(description = "Name of the worker; null if unknown.") @Nullable String workerName,
    @Schema(description = "Number of attempts.") int attempts,
    @Nullable FailureView failure,
    @Schema(
            description =
                "HMAC-SHA256 of the result, in hexadecimal, with a key that only the requester and"
                    + " the worker have.")
        @Nullable String resultDigest,
    @Schema(description = "What it cost the worker, as the worker states.")
        @Nullable UsageView usage,
    @Schema(
            description =
                "The signed message with the outcome; it may have other outcomes of the requester.",
            format = "byte")
        String envelope,
    @Schema(description = "Index of the outcome in the envelope, from 0.") int place) {

  public static OutcomeView of(LedgerEntry entry, PeerNames names) {
    Outcome outcome = entry.signed().outcome();
    Receipt receipt = outcome.receipt();
    return new OutcomeView(
        entry.sequence(),
        entry.receivedAt(),
        entry.hash().hex(),
        entry.previous().hex(),
        entry.conflicting(),
        entry.receipt(),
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
        receipt == null ? null : UsageView.of(receipt.usage()),
        Base64.getEncoder().encodeToString(entry.signed().envelope().array()),
        entry.signed().place());
  }

  @Schema(name = "Usage", description = "What an attempt cost its worker.")
  public record UsageView(
      @Schema(pattern = Views.DURATION, example = "PT0.012S") String runTime,
      @Schema(description = "Bytes of the payload.") long payloadSize,
      @Schema(description = "Bytes of the result.") long resultSize) {
    static UsageView of(Usage usage) {
      return new UsageView(usage.runTime().toString(), usage.payloadSize(), usage.resultSize());
    }
  }
}
