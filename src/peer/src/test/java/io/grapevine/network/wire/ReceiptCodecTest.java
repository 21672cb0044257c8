package io.grapevine.network.wire;

import static io.grapevine.scheduler.SchedulerEffect.SendPayload.MAX_EARLY_SIZE;
import static java.util.Collections.nCopies;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.SignedReceipts;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A worker must not be able to make the outcome that has its receipt invalid for other peers. */
class ReceiptCodecTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());
  private static final JobId JOB = JobId.at(1, 0, 0);
  private static final int MAX_BYTES = 6_144;

  @Test
  void receiptTooLargeToFitIntoAnOutcomeIsMalformed() {
    assertThatThrownBy(() -> ReceiptCodec.open(padded(MAX_BYTES + 1)))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void longestReceiptFitsIntoAnOutcome() throws MalformedException {
    Receipt receipt = requireNonNull(ReceiptCodec.open(padded(MAX_BYTES)).get(JOB));
    List<Outcome> outcomes =
        List.of(
            new Outcome(
                JOB,
                new WorkType("e".repeat(64)),
                JobStatus.SUCCEEDED,
                REQUESTER.peerId(),
                WORKER.peerId(),
                1,
                null,
                receipt));
    byte[] sealed = OutcomeCodec.seal(REQUESTER, outcomes).getFirst().signed().array();
    List<Outcome> heard = OutcomeCodec.open(sealed).outcomes();
    assertThat(heard).isEqualTo(outcomes);
    assertThat(Messages.receiptEnvelopes(heard)).containsExactly(receipt.envelope());
  }

  @Test
  void fullListOfTheLargestEntriesFits() throws MalformedException {
    List<ReceiptCodec.Statement> statements = largest(ReceiptCodec.MAX_RECEIPTS);
    Bytes envelope = ReceiptCodec.seal(WORKER, REQUESTER.peerId(), statements);
    assertThat(ReceiptCodec.open(envelope.array()).values())
        .allSatisfy(
            receipt -> {
              assertThat(receipt.requester()).isEqualTo(REQUESTER.peerId());
              assertThat(receipt.worker()).isEqualTo(WORKER.peerId());
              assertThat(receipt.envelope()).isEqualTo(envelope);
            })
        .map(it -> new ReceiptCodec.Statement(it.attempt(), it.result(), it.usage()))
        .isEqualTo(statements);
  }

  @Test
  void listThatIsTooLongOrNamesAJobTwiceIsMalformed() {
    byte[] tooLong = sealed(largest(ReceiptCodec.MAX_RECEIPTS + 1));
    assertThatThrownBy(() -> ReceiptCodec.open(tooLong)).hasMessageContaining("too many");
    byte[] twice = sealed(nCopies(2, largest(1).getFirst()));
    assertThatThrownBy(() -> ReceiptCodec.open(twice)).hasMessageContaining("for one job");
  }

  @Test
  void signatureCoversTheLastEntry() {
    byte[] envelope = sealed(largest(3));
    // The signature takes the last 66 bytes, and the size of the last result stands before it.
    envelope[envelope.length - 67] ^= 1;
    assertThatThrownBy(() -> ReceiptCodec.open(envelope)).hasMessageContaining("wrong signature");
  }

  private static byte[] sealed(List<ReceiptCodec.Statement> statements) {
    return ReceiptCodec.seal(WORKER, REQUESTER.peerId(), statements).array();
  }

  /** The longest entries that a group can have, since its contents are small. */
  private static List<ReceiptCodec.Statement> largest(int count) {
    Usage usage = new Usage(Duration.ofNanos(Long.MAX_VALUE), MAX_EARLY_SIZE, MAX_EARLY_SIZE);
    return IntStream.range(0, count)
        .mapToObj(number -> new AttemptId(JobId.at(number, 0, 0), WireFields.MAX_ATTEMPT))
        .map(attempt -> new ReceiptCodec.Statement(attempt, Digest.of(new byte[0]), usage))
        .toList();
  }

  /** A valid receipt with an unknown field at the end of its envelope. */
  private static byte[] padded(int size) {
    byte[] plain =
        SignedReceipts.seal(
                WORKER,
                new AttemptId(JOB, 1),
                REQUESTER.peerId(),
                Digest.of(new byte[0]),
                new Usage(Duration.ZERO, 0, 0))
            .envelope()
            .array();
    byte[] padded = Arrays.copyOf(plain, size);
    int length = size - plain.length - 3;
    padded[plain.length] = 15 << 3 | 2;
    padded[plain.length + 1] = (byte) (length | 0x80);
    padded[plain.length + 2] = (byte) (length >> 7);
    return padded;
  }
}
