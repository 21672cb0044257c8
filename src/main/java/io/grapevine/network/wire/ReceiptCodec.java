package io.grapevine.network.wire;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Digest;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/** Receipts in the envelope that their worker signs. */
public final class ReceiptCodec {
  static final String DOMAIN = "grapevine-receipt";
  private static final byte[] PAYLOAD_TYPE =
      "/grapevine/1/receipt".getBytes(StandardCharsets.US_ASCII);

  /** Longest receipt. It leaves room for the outcome around it, which has a limit as a whole. */
  private static final int BYTES_MAX = SignedEnvelope.MAX_BYTES / 2;

  private ReceiptCodec() {}

  /** Signs a receipt as the worker. */
  public static Receipt seal(
      KeyPair worker, AttemptId attempt, PeerId requester, Digest result, Usage usage) {
    byte[] statement =
        io.grapevine.network.wire.Receipt.newBuilder()
            .setJobId(WireFields.jobId(attempt.job()))
            .setAttempt(attempt.number())
            .setRequester(WireFields.peerId(requester))
            .setWorker(WireFields.peerId(worker.peerId()))
            .setResultDigest(WireFields.digest(result))
            .setRunTimeNs(usage.runTime().toNanos())
            .setPayloadSize(usage.payloadSize())
            .setResultSize(usage.resultSize())
            .build()
            .toByteArray();
    SignedEnvelope envelope = SignedEnvelope.seal(worker, DOMAIN, PAYLOAD_TYPE, statement);
    return new Receipt(
        attempt, requester, worker.peerId(), result, usage, Bytes.wrap(envelope.encoded()));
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
   * Reads a receipt that has its worker's key, without a check of the signature.
   *
   * @throws MalformedException if it cannot be read or has another key
   */
  static Receipt read(byte[] envelope) throws MalformedException {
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
        new Usage(
            Duration.ofNanos(WireFields.size(receipt.getRunTimeNs())),
            WireFields.size(receipt.getPayloadSize()),
            WireFields.size(receipt.getResultSize())),
        Bytes.wrap(envelope.encoded()));
  }
}
