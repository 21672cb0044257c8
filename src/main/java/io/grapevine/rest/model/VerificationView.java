package io.grapevine.rest.model;

import io.grapevine.ledger.LedgerLink;
import io.grapevine.ledger.LedgerVerification;
import org.jspecify.annotations.Nullable;

/** The result of verifying a part of the ledger. */
public record VerificationView(
    boolean sound,
    long from,
    long to,
    @Nullable Long broken,
    @Nullable String reason,
    long forgedReceipts,
    @Nullable Long firstForged,
    long head,
    String headHash) {

  public static VerificationView of(LedgerVerification found, LedgerLink head) {
    return new VerificationView(
        found.sound(),
        found.from(),
        found.to(),
        found.broken(),
        found.reason(),
        found.forged(),
        found.firstForged(),
        head.sequence(),
        head.hash().hex());
  }
}
