package io.grapevine.network.wire;

import com.google.protobuf.ByteString;
import io.grapevine.job.AttemptId;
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
import java.util.Optional;

/** Encodes and decodes receipts, in envelopes that their worker signs. */
public final class ReceiptCodec {
  static final String DOMAIN = "grapevine-receipt";
  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/receipt".getBytes(StandardCharsets.US_ASCII);

  /**
   * The maximum size of a receipt. It leaves space for the enclosing outcome within the envelope
   * limit.
   */
  private static final int BYTES_MAX = SignedEnvelope.MAX_BYTES / 2;

  /** An Ed25519 signature, which is the last field of an envelope. */
  private static final int SIGNATURE_BYTES = 64;

  private ReceiptCodec() {}

  /** Signs a receipt as the worker. */
  public static Receipt seal(
      KeyPair worker, AttemptId attempt, PeerId requester, Digest result, Usage usage) {
    byte[] statement = statement(attempt, requester, worker.peerId(), result, usage);
    SignedEnvelope envelope = SignedEnvelope.seal(worker, DOMAIN, PAYLOAD_TYPE, statement);
    return new Receipt(
        attempt, requester, worker.peerId(), result, usage, Bytes.wrap(envelope.encoded()));
  }

  private static byte[] statement(
      AttemptId attempt, PeerId requester, PeerId worker, Digest result, Usage usage) {
    return shortForm(attempt, result, usage)
        .setJobId(WireFields.jobId(attempt.job()))
        .setRequester(WireFields.peerId(requester))
        .setWorker(WireFields.peerId(worker))
        .build()
        .toByteArray();
  }

  /** The fields of a receipt that its outcome does not have. */
  static io.grapevine.network.wire.Receipt.Builder shortForm(
      AttemptId attempt, Digest result, Usage usage) {
    return io.grapevine.network.wire.Receipt.newBuilder()
        .setAttempt(attempt.number())
        .setResultDigest(WireFields.digest(result))
        .setRunTimeNs(usage.runTime().toNanos())
        .setPayloadSize(usage.payloadSize())
        .setResultSize(usage.resultSize());
  }

  /**
   * Extracts a receipt's signature, provided that {@link #restore} can rebuild the identical
   * envelope from it and the short form. Returns empty if the worker uses another key type or
   * encoding.
   */
  static Optional<ByteString> detachSignature(Receipt receipt) {
    byte[] envelope = receipt.envelope().array();
    byte[] signature =
        Arrays.copyOfRange(
            envelope, Math.max(0, envelope.length - SIGNATURE_BYTES), envelope.length);
    byte[] statement =
        statement(
            receipt.attempt(),
            receipt.requester(),
            receipt.worker(),
            receipt.result(),
            receipt.usage());
    return receipt
        .worker()
        .inlinedPublicKey()
        .map(key -> SignedEnvelope.encode(key, PAYLOAD_TYPE, statement, signature))
        .filter(restored -> Arrays.equals(restored, envelope))
        .map(_ -> ByteString.copyFrom(signature));
  }

  /**
   * Restores the receipt that an outcome has in short form, without a check of the signature.
   *
   * @throws MalformedException if a field is out of range, or the worker's id contains no key
   */
  static Receipt restore(Outcome outcome, PeerId requester, PeerId worker)
      throws MalformedException {
    byte[] signature = outcome.getReceiptSignature().toByteArray();
    WireFields.require(signature.length == SIGNATURE_BYTES, "a signature has 64 bytes");
    byte[] key =
        worker
            .inlinedPublicKey()
            .orElseThrow(() -> new MalformedException("the id of the worker contains no key"));
    var fields = outcome.getShortReceipt();
    AttemptId attempt = WireFields.attemptId(outcome.getJobId(), fields.getAttempt());
    Digest result = WireFields.digest(fields.getResultDigest());
    Usage usage = usage(fields);
    byte[] statement = statement(attempt, requester, worker, result, usage);
    Bytes envelope = Bytes.wrap(SignedEnvelope.encode(key, PAYLOAD_TYPE, statement, signature));
    return new Receipt(attempt, requester, worker, result, usage, envelope);
  }

  /**
   * Reads a receipt and checks the signature of its worker.
   *
   * @throws MalformedException if it cannot be read, has over 4096 bytes, or another peer signed it
   */
  public static Receipt open(byte[] envelope) throws MalformedException {
    WireFields.require(envelope.length <= BYTES_MAX, "the receipt is too long");
    return decode(SignedEnvelope.open(envelope, DOMAIN));
  }

  /**
   * Reads a receipt without verifying its signature.
   *
   * @throws MalformedException if it cannot be read, or the envelope's key is not the worker's
   */
  public static Receipt read(byte[] envelope) throws MalformedException {
    return decode(SignedEnvelope.read(envelope, SignedEnvelope.MAX_BYTES));
  }

  private static Receipt decode(SignedEnvelope envelope) throws MalformedException {
    WireFields.require(
        Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope holds no receipt");
    var receipt = WireFields.parse(io.grapevine.network.wire.Receipt.parser(), envelope.payload());
    PeerId worker = WireFields.peerId(receipt.getWorker());
    WireFields.require(worker.equals(envelope.peerId()), "the receipt is not signed by its worker");
    return new Receipt(
        WireFields.attemptId(receipt.getJobId(), receipt.getAttempt()),
        WireFields.peerId(receipt.getRequester()),
        worker,
        WireFields.digest(receipt.getResultDigest()),
        usage(receipt),
        Bytes.wrap(envelope.encoded()));
  }

  private static Usage usage(io.grapevine.network.wire.Receipt receipt) throws MalformedException {
    return new Usage(
        Duration.ofNanos(WireFields.size(receipt.getRunTimeNs())),
        WireFields.size(receipt.getPayloadSize()),
        WireFields.size(receipt.getResultSize()));
  }
}
