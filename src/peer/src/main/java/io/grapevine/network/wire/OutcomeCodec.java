package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes outcomes, in envelopes that their requester signs.
 *
 * <p>Every peer decrypts, hashes and stores every byte of an envelope, so repeated data is omitted.
 * An outcome can refer to an earlier outcome in the same envelope for its work type, requester and
 * worker, and for the signed batch of receipts.
 */
public final class OutcomeCodec {

  /** The domain separation string of the signature. */
  public static final String DOMAIN = "grapevine-outcome";

  /**
   * The maximum number of outcomes in an envelope. With typical outcomes, a full envelope stays
   * within {@link #MAX_BYTES}.
   */
  public static final int MAX_OUTCOMES = 400;

  /**
   * The maximum size of an envelope. Each envelope costs every peer two signature checks and a
   * commit.
   */
  static final int MAX_BYTES = 64 << 10;

  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/outcome".getBytes(StandardCharsets.US_ASCII);

  /** An upper bound on the size of an envelope's key, type, signature and framing. */
  private static final int OVERHEAD_BYTES = 256;

  /** An upper bound on the size of the protobuf tag and length of each additional outcome. */
  private static final int FIELD_BYTES = 4;

  /** The fields that an outcome can inherit from an earlier one. */
  private record Parties(WorkType type, PeerId requester, @Nullable PeerId worker) {
    static Parties of(Outcome outcome) {
      return new Parties(outcome.type(), outcome.requester(), outcome.worker());
    }
  }

  private OutcomeCodec() {}

  /** Signs this peer's outcomes, packing them into as few envelopes as possible. */
  public static List<OutcomeEnvelope> seal(KeyPair requester, List<Outcome> ended) {
    List<Outcome> outcomes = ended.stream().map(OutcomeCodec::withoutDetail).toList();
    if (outcomes.stream().anyMatch(each -> !each.requester().equals(requester.peerId()))) {
      throw new IllegalArgumentException("a peer signs only outcomes of its own jobs");
    }
    List<OutcomeEnvelope> envelopes = new ArrayList<>();
    for (int next = 0; next < outcomes.size(); next += envelopes.getLast().outcomes().size()) {
      envelopes.add(sealFirst(requester, outcomes.subList(next, outcomes.size())));
    }
    return envelopes;
  }

  /**
   * Signs the longest prefix of the list that fits in one envelope, which is at least one outcome.
   */
  private static OutcomeEnvelope sealFirst(KeyPair requester, List<Outcome> outcomes) {
    var first = encode(outcomes.getFirst());
    var statement = first.toBuilder();
    Map<Parties, Integer> places = new HashMap<>(Map.of(Parties.of(outcomes.getFirst()), 0));
    Map<Bytes, Integer> receipts = new HashMap<>();
    placeOfReceipt(outcomes.getFirst(), 0, receipts);
    int bytes = OVERHEAD_BYTES + first.getSerializedSize();
    int count = 1;
    for (; count < Math.min(outcomes.size(), MAX_OUTCOMES); count++) {
      Outcome outcome = outcomes.get(count);
      var further =
          encodeFurther(
              outcome,
              places.putIfAbsent(Parties.of(outcome), count),
              placeOfReceipt(outcome, count, receipts));
      bytes += FIELD_BYTES + further.getSerializedSize();
      if (bytes > MAX_BYTES) {
        break;
      }
      statement.addAlso(further);
    }
    byte[] payload = statement.build().toByteArray();
    SignedEnvelope envelope =
        SignedEnvelope.seal(requester, DOMAIN, PAYLOAD_TYPE, payload, MAX_BYTES);
    return new OutcomeEnvelope(Bytes.wrap(envelope.encoded()), outcomes.subList(0, count));
  }

  /**
   * Records the envelope of an outcome's receipt. Returns the index of the first outcome with the
   * same envelope, or null if there is none.
   */
  private static @Nullable Integer placeOfReceipt(
      Outcome outcome, int place, Map<Bytes, Integer> seen) {
    Receipt receipt = outcome.receipt();
    return receipt == null ? null : seen.putIfAbsent(receipt.envelope(), place);
  }

  /**
   * @param like the index of an earlier outcome with the same parties; null if there is none
   * @param receiptLike the index of an earlier outcome whose receipt has the same envelope; null if
   *     there is none
   */
  private static io.grapevine.network.wire.Outcome encodeFurther(
      Outcome outcome, @Nullable Integer like, @Nullable Integer receiptLike) {
    var message =
        (receiptLike == null
            ? encode(outcome).toBuilder()
            : withoutReceipt(outcome).setReceiptLike(receiptLike + 1));
    if (like != null) {
      message.setLike(like + 1).clearWorkType().clearRequester().clearWorker();
    }
    return message.build();
  }

  /**
   * Strips the detail of a failure, because it may quote the payload and outcomes go to all peers.
   */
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
            outcome.receipt(),
            outcome.reward());
  }

  /**
   * Reads the outcomes of an envelope and checks that their requester signed it and that each
   * receipt is for the same job, requester and worker. It does not check the workers' signatures on
   * the receipts, which would be many times more expensive than all the other checks. The requester
   * checked them before it accepted the result.
   *
   * @throws MalformedException if the envelope cannot be read or a check fails
   */
  public static OutcomeEnvelope open(byte[] encoded) throws MalformedException {
    SignedEnvelope envelope = SignedEnvelope.read(encoded, MAX_BYTES);
    require(envelope.isSignedFor(DOMAIN), "envelope has a wrong signature");
    return decode(envelope);
  }

  /**
   * Decodes a previously verified envelope, without checking its signature again.
   *
   * @throws MalformedException if it is damaged
   */
  public static OutcomeEnvelope read(Bytes encoded) throws MalformedException {
    return decode(SignedEnvelope.read(encoded.array(), MAX_BYTES));
  }

  private static OutcomeEnvelope decode(SignedEnvelope envelope) throws MalformedException {
    require(Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope holds no outcome");
    var first = WireFields.parse(io.grapevine.network.wire.Outcome.parser(), envelope.payload());
    int count = 1 + first.getAlsoCount();
    require(count <= MAX_OUTCOMES, "too many outcomes in one envelope");
    // The ledger limits only the number of outcomes, not their size. Without this check, padded
    // outcomes could fill the disk.
    require(
        envelope.encoded().length <= count * SignedEnvelope.MAX_BYTES,
        "the envelope is too long for its outcomes");
    List<Outcome> outcomes = new ArrayList<>(count);
    List<Map<JobId, Receipt>> receipts = new ArrayList<>(count);
    outcomes.add(decode(first, outcomes, receipts));
    for (var further : first.getAlsoList()) {
      require(further.getAlsoCount() == 0, "a nested outcome must not contain other outcomes");
      outcomes.add(decode(further, outcomes, receipts));
    }
    require(
        outcomes.stream().map(Outcome::requester).allMatch(envelope.peerId()::equals),
        "the outcome is not signed by its requester");
    return new OutcomeEnvelope(Bytes.wrap(envelope.encoded()), outcomes);
  }

  /** Encodes an outcome as the message that the requester signs. */
  public static io.grapevine.network.wire.Outcome encode(Outcome outcome) {
    var message = withoutReceipt(outcome);
    Receipt receipt = outcome.receipt();
    if (receipt != null) {
      message.setReceipt(ByteString.copyFrom(receipt.envelope().array()));
    }
    return message.build();
  }

  private static io.grapevine.network.wire.Outcome.Builder withoutReceipt(Outcome outcome) {
    var message =
        io.grapevine.network.wire.Outcome.newBuilder()
            .setJobId(WireFields.jobId(outcome.job()))
            .setWorkType(outcome.type().name())
            .setStatus(WireFields.wireConstant(OutcomeStatus.class, outcome.status()))
            .setRequester(WireFields.peerId(outcome.requester()))
            .setAttempts(outcome.attempts())
            .setReward(outcome.reward());
    PeerId worker = outcome.worker();
    if (worker != null) {
      message.setWorker(WireFields.peerId(worker));
    }
    Failure failure = outcome.failure();
    if (failure != null) {
      message.setFailure(WireFields.failure(failure));
    }
    return message;
  }

  private static Outcome decode(
      io.grapevine.network.wire.Outcome message,
      List<Outcome> earlier,
      List<Map<JobId, Receipt>> receipts)
      throws MalformedException {
    @Nullable Failure failure =
        message.hasFailure() ? WireFields.failure(message.getFailure()) : null;
    Parties parties = parties(message, earlier);
    @Nullable Receipt receipt = receipt(message, parties, receipts);
    return WireFields.validated(
        () ->
            new Outcome(
                WireFields.jobId(message.getJobId()),
                parties.type(),
                WireFields.constant(JobStatus.class, message.getStatus()),
                parties.requester(),
                parties.worker(),
                WireFields.between(message.getAttempts(), 0, WireFields.MAX_ATTEMPT, "attempts"),
                failure,
                receipt,
                message.getReward()));
  }

  private static Parties parties(io.grapevine.network.wire.Outcome message, List<Outcome> earlier)
      throws MalformedException {
    int like = WireFields.between(message.getLike(), 0, earlier.size(), "like");
    if (like == 0) {
      return new Parties(
          WireFields.workType(message.getWorkType()),
          WireFields.peerId(message.getRequester()),
          message.getWorker().isEmpty() ? null : WireFields.peerId(message.getWorker()));
    }
    require(
        message.getWorkType().isEmpty()
            && message.getRequester().isEmpty()
            && message.getWorker().isEmpty(),
        "an outcome sets fields that it inherits from an earlier one");
    return Parties.of(earlier.get(like - 1));
  }

  /**
   * @param lists the receipts that came with each earlier outcome; this method adds to it
   */
  private static @Nullable Receipt receipt(
      io.grapevine.network.wire.Outcome message, Parties parties, List<Map<JobId, Receipt>> lists)
      throws MalformedException {
    int like = WireFields.between(message.getReceiptLike(), 0, lists.size(), "receipt_like");
    boolean hasOwn = !message.getReceipt().isEmpty();
    require(like == 0 || !hasOwn, "an outcome has a receipt, and refers to another");
    lists.add(hasOwn ? ReceiptCodec.read(message.getReceipt().toByteArray()) : Map.of());
    if (like == 0 && !hasOwn) {
      return null;
    }
    Receipt receipt =
        (hasOwn ? lists.getLast() : lists.get(like - 1)).get(WireFields.jobId(message.getJobId()));
    if (receipt == null || !receipt.requester().equals(parties.requester())) {
      throw new MalformedException("the receipt is for another job or requester");
    }
    return receipt;
  }
}
