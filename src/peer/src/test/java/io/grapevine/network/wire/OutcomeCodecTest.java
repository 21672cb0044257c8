package io.grapevine.network.wire;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grapevine.job.AttemptId;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OutcomeCodecTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());

  @Test
  void manyOutcomesShareAnEnvelope() throws IOException {
    RandomValues values = new RandomValues(Randomised.ofSeed(5));
    List<Outcome> outcomes = outcomes(values, 600);

    List<OutcomeEnvelope> sealed = OutcomeCodec.seal(REQUESTER, outcomes);

    assertThat(sealed)
        .hasSizeBetween(2, 3)
        .flatExtracting(OutcomeEnvelope::outcomes)
        .extracting(Outcome::job)
        .containsExactlyElementsOf(outcomes.stream().map(Outcome::job).toList());
    for (OutcomeEnvelope envelope : sealed) {
      assertThat(OutcomeCodec.open(envelope.signed().array())).isEqualTo(envelope);
      assertThat(OutcomeCodec.read(envelope.signed())).isEqualTo(envelope);
    }
  }

  @Test
  void usualOutcomesFillOneEnvelopeAndTheirReceiptsStayCheckable() throws IOException {
    List<Outcome> outcomes =
        IntStream.range(0, OutcomeCodec.OUTCOMES_MAX).mapToObj(OutcomeCodecTest::usual).toList();

    List<OutcomeEnvelope> sealed = OutcomeCodec.seal(REQUESTER, outcomes);

    assertThat(sealed).hasSize(1);
    List<Outcome> heard = OutcomeCodec.open(sealed.getFirst().signed().array()).outcomes();
    assertThat(heard).isEqualTo(outcomes);
    Receipt last = requireNonNull(heard.getLast().receipt());
    assertThat(ReceiptCodec.open(last.envelope().array())).isEqualTo(last);
  }

  @Test
  void shortReceiptWithAnotherRunTimeHasAWrongSignature() throws IOException {
    var statement = statementOfTwo();
    statement.getAlsoBuilder(0).getShortReceiptBuilder().setRunTimeNs(1);

    Outcome forged = OutcomeCodec.open(sealed(statement.build())).outcomes().getLast();

    byte[] receipt = requireNonNull(forged.receipt()).envelope().array();
    assertThatThrownBy(() -> ReceiptCodec.open(receipt)).hasMessageContaining("wrong signature");
  }

  @Test
  void shortFormThatIsAmbiguousOrIncompleteIsMalformed() throws IOException {
    List<Consumer<io.grapevine.network.wire.Outcome.Builder>> faults =
        List.of(
            further -> further.setLike(2),
            further -> further.setLike(-1),
            further -> further.setWorkType("other"),
            further -> further.setReceipt(ByteString.copyFromUtf8("another")),
            further -> further.clearReceiptSignature());
    for (var fault : faults) {
      var statement = statementOfTwo();
      fault.accept(statement.getAlsoBuilder(0));
      byte[] envelope = sealed(statement.build());
      assertThatThrownBy(() -> OutcomeCodec.open(envelope)).isInstanceOf(MalformedException.class);
    }
  }

  private static io.grapevine.network.wire.Outcome.Builder statementOfTwo() throws IOException {
    byte[] envelope =
        OutcomeCodec.seal(REQUESTER, List.of(usual(0), usual(1))).getFirst().signed().array();
    byte[] statement = SignedEnvelope.open(envelope, OutcomeCodec.DOMAIN).payload();
    return io.grapevine.network.wire.Outcome.parseFrom(statement).toBuilder();
  }

  private static Outcome usual(int number) {
    JobId job = JobId.at(number, 0, 0);
    Receipt receipt =
        ReceiptCodec.seal(
            WORKER,
            new AttemptId(job, 1),
            REQUESTER.peerId(),
            Digest.of(new byte[0]),
            new Usage(Duration.ofSeconds(1), 1_024, 1_024));
    return new Outcome(
        job,
        new WorkType("echo"),
        JobStatus.SUCCEEDED,
        REQUESTER.peerId(),
        WORKER.peerId(),
        1,
        null,
        receipt);
  }

  @Test
  void paddedEnvelopeIsMalformed() {
    var message = OutcomeCodec.encode(succeeded(new RandomValues(Randomised.ofSeed(6))));
    var padding =
        UnknownFieldSet.Field.newBuilder()
            .addLengthDelimited(ByteString.copyFrom(new byte[SignedEnvelope.MAX_BYTES]));
    var unknown = UnknownFieldSet.newBuilder().addField(99, padding.build()).build();
    byte[] envelope = sealed(message.toBuilder().setUnknownFields(unknown).build());

    assertThatThrownBy(() -> OutcomeCodec.open(envelope))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("too long for its outcomes");
  }

  @Test
  void furtherOutcomeOfAnotherRequesterIsMalformed() {
    RandomValues values = new RandomValues(Randomised.ofSeed(7));
    var own = OutcomeCodec.encode(values.outcome(REQUESTER.peerId(), WORKER));
    var foreign = OutcomeCodec.encode(values.outcome(WORKER.peerId(), WORKER));
    byte[] envelope = sealed(own.toBuilder().addAlso(foreign).build());
    assertThatThrownBy(() -> OutcomeCodec.open(envelope))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("not signed by its requester");
  }

  private static Outcome succeeded(RandomValues values) {
    while (true) {
      Outcome outcome = values.outcome(REQUESTER.peerId(), WORKER);
      if (outcome.receipt() != null) {
        return outcome;
      }
    }
  }

  private static List<Outcome> outcomes(RandomValues values, int count) {
    List<Outcome> outcomes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      outcomes.add(values.outcome(REQUESTER.peerId(), WORKER));
    }
    return outcomes;
  }

  private static byte[] sealed(io.grapevine.network.wire.Outcome statement) {
    byte[] type = "/grapevine/1/outcome".getBytes(StandardCharsets.US_ASCII);
    return SignedEnvelope.seal(
            REQUESTER, OutcomeCodec.DOMAIN, type, statement.toByteArray(), OutcomeCodec.BYTES_MAX)
        .encoded();
  }
}
