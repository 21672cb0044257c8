package io.grapevine.network.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.io.ByteArrayOutputStream;

/**
 * A requester's statement that one of its clients submitted a job. Signing and checking take tens
 * of microseconds or more, so neither belongs on an event loop.
 *
 * @param name of the client at the requester
 */
public record SignedSubmitter(String name, Bytes signature) {
  /** Longest signature, in bytes. */
  static final int SIGNATURE_MAX = 1_024;

  private static final byte[] DOMAIN = "grapevine-submitter:".getBytes(US_ASCII);

  /** Signs as the requester. */
  public static SignedSubmitter sign(
      KeyPair requester, JobId job, WorkType type, Digest payload, String name) {
    return new SignedSubmitter(
        name, Bytes.wrap(requester.sign(statement(job, type, payload, name))));
  }

  /**
   * Checks the signature.
   *
   * @throws MalformedException if this requester did not sign the name for this award
   */
  public void check(PeerId requester, WorkMessage.Award award) throws MalformedException {
    byte[] statement = statement(award.attempt().job(), award.type(), award.payloadDigest(), name);
    WireFields.require(
        PublicKey.ofPeer(requester)
            .filter(key -> key.verify(statement, signature.array()))
            .isPresent(),
        "the requester did not sign the submitter");
  }

  /**
   * Builds the bytes to sign. Concatenation is unambiguous, because the id and digest have fixed
   * sizes and a work type contains no space.
   */
  private static byte[] statement(JobId job, WorkType type, Digest payload, String name) {
    ByteArrayOutputStream statement = new ByteArrayOutputStream();
    statement.writeBytes(DOMAIN);
    statement.writeBytes(WireFields.jobId(job).toByteArray());
    statement.writeBytes(payload.toBytes());
    statement.writeBytes((type.name() + " " + name).getBytes(US_ASCII));
    return statement.toByteArray();
  }
}
