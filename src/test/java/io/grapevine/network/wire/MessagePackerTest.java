package io.grapevine.network.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.grapevine.job.Outcome;
import io.grapevine.job.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessagePackerTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());

  @Test
  void manyOutcomesShareAnEnvelope() throws IOException {
    RandomValues values = new RandomValues(Randomised.ofSeed(5));
    List<Outcome> outcomes = outcomes(values, 600);

    List<OutcomeEnvelope> sealed = OutcomeCodec.seal(REQUESTER, outcomes);

    assertThat(sealed)
        .hasSizeBetween(3, 4)
        .flatExtracting(OutcomeEnvelope::outcomes)
        .extracting(Outcome::job)
        .containsExactlyElementsOf(outcomes.stream().map(Outcome::job).toList());
    for (OutcomeEnvelope envelope : sealed) {
      assertThat(OutcomeCodec.open(envelope.signed().array())).isEqualTo(envelope);
      assertThat(OutcomeCodec.read(envelope.signed())).isEqualTo(envelope);
    }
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
