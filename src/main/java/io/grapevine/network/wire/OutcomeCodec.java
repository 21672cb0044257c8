package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.Bytes;
import io.grapevine.job.Failure;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.job.Receipt;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Outcomes in the envelope that their requester signs. */
public final class OutcomeCodec {

  /** Domain of the signature. */
  public static final String DOMAIN = "grapevine-outcome";

  static final int OUTCOMES_MAX = 256;

  /** Longest envelope. Each one costs every peer two checks of a signature and a commit. */
  static final int BYTES_MAX = 64 << 10;

  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/outcome".getBytes(StandardCharsets.US_ASCII);

  /** Key, type, signature and the fields around them, at most. */
  private static final int OVERHEAD_BYTES = 256;

  private OutcomeCodec() {}

  /** Signs outcomes of this peer, in as few envelopes as they fit in. */
  public static List<OutcomeEnvelope> seal(KeyPair requester, List<Outcome> ended) {
    List<Outcome> outcomes = ended.stream().map(OutcomeCodec::withoutDetail).toList();
    if (outcomes.stream().anyMatch(each -> !each.requester().equals(requester.peerId()))) {
      throw new IllegalArgumentException("a peer signs only outcomes of its own jobs");
    }
    List<io.grapevine.network.wire.Outcome> encoded =
        outcomes.stream().map(OutcomeCodec::encode).toList();
    List<OutcomeEnvelope> envelopes = new ArrayList<>();
    int next = 0;
    for (var part : MessagePacker.split(encoded, BYTES_MAX - OVERHEAD_BYTES, OUTCOMES_MAX)) {
      byte[] statement =
          part.getFirst().toBuilder()
              .addAllAlso(part.subList(1, part.size()))
              .build()
              .toByteArray();
      Bytes envelope =
          Bytes.wrap(
              SignedEnvelope.seal(requester, DOMAIN, PAYLOAD_TYPE, statement, BYTES_MAX).encoded());
      envelopes.add(new OutcomeEnvelope(envelope, outcomes.subList(next, next + part.size())));
      next += part.size();
    }
    return envelopes;
  }

  /** The detail of a failure may quote the payload, and all peers get outcomes. */
  private static Outcome withoutDetail(Outcome outcome) {
    Failure failure = outcome.failure();
    return failure == null
        ? outcome
        : new Outcome(
            outcome.job(),
            outcome.type(),
            outcome.status(),
            outcome.requester(),
            outcome.worker(),
            outcome.attempts(),
            new Failure(failure.code(), "", failure.retryable(), failure.retryAfter()),
            outcome.receipt());
  }

  /**
   * Reads the outcomes of an envelope and checks that their requester signed it and that each
   * receipt is for the same job, requester and worker. It does not check the workers' signatures on
   * the receipts, which would cost many times as much as all the rest. The requester checked them
   * before it accepted the result.
   *
   * @throws MalformedException if the envelope cannot be read or a check fails
   */
  public static OutcomeEnvelope open(byte[] encoded) throws MalformedException {
    SignedEnvelope envelope = SignedEnvelope.read(encoded, BYTES_MAX);
    require(envelope.isSignedFor(DOMAIN), "envelope has a wrong signature");
    return decode(envelope);
  }

  /**
   * Reads an envelope that was opened before, without a check of its signature.
   *
   * @throws MalformedException if it is damaged
   */
  public static OutcomeEnvelope read(Bytes encoded) throws MalformedException {
    return decode(SignedEnvelope.read(encoded.array(), BYTES_MAX));
  }

  private static OutcomeEnvelope decode(SignedEnvelope envelope) throws MalformedException {
    require(Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope holds no outcome");
    var first = WireFields.parse(io.grapevine.network.wire.Outcome.parser(), envelope.payload());
    int count = 1 + first.getAlsoCount();
    require(count <= OUTCOMES_MAX, "too many outcomes in one envelope");
    // A ledger limits its outcomes, so padding would fill the disk.
    require(
        envelope.encoded().length <= count * SignedEnvelope.MAX_BYTES,
        "the envelope is too long for its outcomes");
    List<Outcome> outcomes = new ArrayList<>(count);
    outcomes.add(decode(first));
    for (var further : first.getAlsoList()) {
      require(further.getAlsoCount() == 0, "a further outcome has no outcomes of its own");
      outcomes.add(decode(further));
    }
    require(
        outcomes.stream().map(Outcome::requester).allMatch(envelope.peerId()::equals),
        "the outcome is not signed by its requester");
    return new OutcomeEnvelope(Bytes.wrap(envelope.encoded()), outcomes);
  }

  /** The statement that the requester signs. */
  public static io.grapevine.network.wire.Outcome encode(Outcome outcome) {
    var message =
        io.grapevine.network.wire.Outcome.newBuilder()
            .setJobId(WireFields.jobId(outcome.job()))
            .setWorkType(outcome.type().name())
            .setStatus(WireFields.wireConstant(OutcomeStatus.class, outcome.status()))
            .setRequester(WireFields.peerId(outcome.requester()))
            .setAttempts(outcome.attempts());
    PeerId worker = outcome.worker();
    if (worker != null) {
      message.setWorker(WireFields.peerId(worker));
    }
    Failure failure = outcome.failure();
    if (failure != null) {
      message.setFailure(WireFields.failure(failure));
    }
    Receipt receipt = outcome.receipt();
    if (receipt != null) {
      message.setReceipt(ByteString.copyFrom(receipt.envelope().array()));
    }
    return message.build();
  }

  private static Outcome decode(io.grapevine.network.wire.Outcome message)
      throws MalformedException {
    @Nullable Failure failure =
        message.hasFailure() ? WireFields.failure(message.getFailure()) : null;
    @Nullable PeerId worker =
        message.getWorker().isEmpty() ? null : WireFields.peerId(message.getWorker());
    @Nullable Receipt receipt =
        message.getReceipt().isEmpty()
            ? null
            : ReceiptCodec.read(message.getReceipt().toByteArray());
    PeerId requester = WireFields.peerId(message.getRequester());
    require(
        receipt == null || receipt.requester().equals(requester),
        "the receipt is for another requester");
    return WireFields.sound(
        () ->
            new Outcome(
                WireFields.jobId(message.getJobId()),
                WireFields.workType(message.getWorkType()),
                WireFields.constant(JobStatus.class, message.getStatus()),
                requester,
                worker,
                WireFields.between(message.getAttempts(), 0, WireFields.ATTEMPT_MAX, "attempts"),
                failure,
                receipt));
  }
}
