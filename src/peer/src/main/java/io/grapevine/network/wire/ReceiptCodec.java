package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Encodes and decodes receipts, in envelopes that their worker signs. Signing and verifying take
 * longer than a short job, so results that are sent together share one envelope.
 */
public final class ReceiptCodec {
  /** Maximum number of receipts in an envelope. */
  public static final int MAX_RECEIPTS = 64;

  static final String DOMAIN = "grapevine-receipt";
  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/receipt".getBytes(StandardCharsets.US_ASCII);

  /**
   * The maximum size of an envelope. It is small enough to embed in an outcome without exceeding
   * the outcome's size limit.
   */
  private static final int MAX_BYTES = 6 << 10;

  /**
   * What a worker states about one attempt.
   *
   * @param result the digest of the result, keyed with the award's HMAC key
   */
  public record Statement(AttemptId attempt, Digest result, Usage usage) {}

  private ReceiptCodec() {}

  /**
   * Signs the receipts of 1 to {@value #MAX_RECEIPTS} different jobs, and returns their envelope.
   */
  public static Bytes seal(KeyPair worker, PeerId requester, List<Statement> statements) {
    var first =
        encode(statements.getFirst())
            .setRequester(WireFields.peerId(requester))
            .setWorker(WireFields.peerId(worker.peerId()));
    statements.stream().skip(1).forEach(further -> first.addAlso(encode(further)));
    byte[] payload = first.build().toByteArray();
    return Bytes.wrap(SignedEnvelope.seal(worker, DOMAIN, PAYLOAD_TYPE, payload).encoded());
  }

  private static io.grapevine.network.wire.Receipt.Builder encode(Statement statement) {
    return io.grapevine.network.wire.Receipt.newBuilder()
        .setJobId(WireFields.jobId(statement.attempt().job()))
        .setAttempt(statement.attempt().number())
        .setResultDigest(WireFields.digest(statement.result()))
        .setRunTimeNs(statement.usage().runTime().toNanos())
        .setPayloadSize(statement.usage().payloadSize())
        .setResultSize(statement.usage().resultSize());
  }

  /**
   * Reads the receipts of an envelope, keyed by job id, and checks the signature of their worker.
   *
   * @throws MalformedException if it cannot be read, exceeds 6 KiB, or another peer signed it
   */
  public static Map<JobId, Receipt> open(byte[] encoded) throws MalformedException {
    SignedEnvelope envelope = SignedEnvelope.read(encoded, MAX_BYTES);
    require(envelope.isSignedFor(DOMAIN), "envelope has a wrong signature");
    return decode(envelope);
  }

  /**
   * Reads the receipts of an envelope, keyed by job id, without verifying its signature.
   *
   * @throws MalformedException if it cannot be read, or the envelope's key is not the worker's
   */
  public static Map<JobId, Receipt> read(byte[] encoded) throws MalformedException {
    return decode(SignedEnvelope.read(encoded, MAX_BYTES));
  }

  private static Map<JobId, Receipt> decode(SignedEnvelope envelope) throws MalformedException {
    require(Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope holds no receipt");
    var first = WireFields.parse(io.grapevine.network.wire.Receipt.parser(), envelope.payload());
    PeerId requester = WireFields.peerId(first.getRequester());
    PeerId worker = WireFields.peerId(first.getWorker());
    require(worker.equals(envelope.peerId()), "the receipt is not signed by its worker");
    require(first.getAlsoCount() < MAX_RECEIPTS, "too many receipts in one envelope");
    Bytes signed = Bytes.wrap(envelope.encoded());
    Map<JobId, Receipt> receipts = new LinkedHashMap<>();
    for (int place = 0; place <= first.getAlsoCount(); place++) {
      var entry = place == 0 ? first : first.getAlso(place - 1);
      AttemptId attempt = WireFields.attemptId(entry.getJobId(), entry.getAttempt());
      Digest result = WireFields.digest(entry.getResultDigest());
      Receipt receipt = new Receipt(attempt, requester, worker, result, usage(entry), signed);
      require(receipts.put(attempt.job(), receipt) == null, "two receipts are for one job");
    }
    return receipts;
  }

  private static Usage usage(io.grapevine.network.wire.Receipt receipt) throws MalformedException {
    return new Usage(
        Duration.ofNanos(WireFields.size(receipt.getRunTimeNs())),
        WireFields.size(receipt.getPayloadSize()),
        WireFields.size(receipt.getResultSize()));
  }
}
