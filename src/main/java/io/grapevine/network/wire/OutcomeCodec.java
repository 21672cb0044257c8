package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.Bytes;
import io.grapevine.job.Failure;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.SignedOutcome;
import io.grapevine.ledger.OutcomeVerifier;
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
  /** Opens envelopes for the ledger. */
  public static final OutcomeVerifier VERIFIER =
      new OutcomeVerifier() {
        @Override
        public List<SignedOutcome> read(Bytes envelope) throws MalformedException {
          return decode(SignedEnvelope.read(envelope.array()));
        }

        @Override
        public List<SignedOutcome> check(Bytes envelope) throws MalformedException {
          return open(envelope.array());
        }

        @Override
        public boolean isSigned(Receipt receipt) {
          return ReceiptCodec.isSigned(receipt);
        }
      };

  /** Domain of the signature. */
  public static final String DOMAIN = "grapevine-outcome";

  static final int OUTCOMES_MAX = 32;

  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/outcome".getBytes(StandardCharsets.US_ASCII);

  /** Key, type, signature and the fields around them, at most. */
  private static final int OVERHEAD_BYTES = 256;

  private OutcomeCodec() {}

  /**
   * Signs outcomes of this peer.
   *
   * @return a list for each envelope
   */
  public static List<List<SignedOutcome>> seal(KeyPair requester, List<Outcome> ended) {
    List<Outcome> outcomes = ended.stream().map(OutcomeCodec::withoutDetail).toList();
    if (outcomes.stream().anyMatch(each -> !each.requester().equals(requester.peerId()))) {
      throw new IllegalArgumentException("a peer signs only outcomes of its own jobs");
    }
    List<io.grapevine.network.wire.Outcome> encoded =
        outcomes.stream().map(OutcomeCodec::encode).toList();
    List<List<SignedOutcome>> envelopes = new ArrayList<>();
    int next = 0;
    for (var part :
        MessagePacker.split(encoded, SignedEnvelope.MAX_BYTES - OVERHEAD_BYTES, OUTCOMES_MAX)) {
      byte[] statement =
          part.getFirst().toBuilder()
              .addAllAlso(part.subList(1, part.size()))
              .build()
              .toByteArray();
      Bytes envelope =
          Bytes.wrap(SignedEnvelope.seal(requester, DOMAIN, PAYLOAD_TYPE, statement).encoded());
      List<SignedOutcome> signed = new ArrayList<>();
      while (signed.size() < part.size()) {
        signed.add(new SignedOutcome(outcomes.get(next++), envelope, signed.size()));
      }
      envelopes.add(signed);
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
            null);
  }

  /**
   * Reads the outcomes of an envelope and checks that their requester signed it and that each
   * receipt is for the same job, requester and worker. It does not check the workers' signatures on
   * the receipts, which would cost as much as all the rest for each outcome. The requester checked
   * them before it accepted the result, and the ledger does so before it counts the work.
   *
   * @throws MalformedException if the envelope cannot be read or a check fails
   */
  public static List<SignedOutcome> open(byte[] envelope) throws MalformedException {
    return decode(SignedEnvelope.open(envelope, DOMAIN));
  }

  private static List<SignedOutcome> decode(SignedEnvelope envelope) throws MalformedException {
    require(Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope holds no outcome");
    var first = WireFields.parse(io.grapevine.network.wire.Outcome.parser(), envelope.payload());
    require(first.getAlsoCount() < OUTCOMES_MAX, "too many outcomes in one envelope");
    Bytes encoded = Bytes.wrap(envelope.encoded());
    List<SignedOutcome> outcomes = new ArrayList<>(1 + first.getAlsoCount());
    outcomes.add(new SignedOutcome(decode(first), encoded, 0));
    for (var further : first.getAlsoList()) {
      require(further.getAlsoCount() == 0, "a further outcome has no outcomes of its own");
      outcomes.add(new SignedOutcome(decode(further), encoded, outcomes.size()));
    }
    for (SignedOutcome outcome : outcomes) {
      require(
          outcome.outcome().requester().equals(envelope.peerId()),
          "the outcome is not signed by its requester");
    }
    return outcomes;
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
