package io.grapevine.network.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grapevine.job.Bytes;
import io.grapevine.job.Outcome;
import io.grapevine.job.SignedOutcome;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MessagePackerTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());

  @Test
  void manyOutcomesShareAnEnvelopeAndEachKnowsItsPlace() throws IOException {
    RandomValues values = new RandomValues(Randomised.ofSeed(5));
    List<Outcome> outcomes = outcomes(values, 100);
    List<SignedOutcome> sealed = Messages.sealed(REQUESTER, outcomes);
    assertThat(sealed)
        .extracting(signed -> signed.outcome().job())
        .containsExactlyElementsOf(outcomes.stream().map(Outcome::job).toList());
    Set<Bytes> envelopes = new LinkedHashSet<>();
    sealed.forEach(signed -> envelopes.add(signed.envelope()));
    assertThat(envelopes).hasSizeLessThan(70);
    List<SignedOutcome> heard = new ArrayList<>();
    for (Bytes envelope : envelopes) {
      heard.addAll(OutcomeCodec.open(envelope.array()));
      assertThat(OutcomeCodec.open(envelope.array()))
          .isEqualTo(OutcomeCodec.VERIFIER.read(envelope));
    }
    assertThat(heard).isEqualTo(sealed);
  }

  @Test
  void receiptWithoutTheWorkersSignatureIsFoundByItsCheck() throws MalformedException {
    RandomValues values = new RandomValues(Randomised.ofSeed(6));
    Outcome genuine = succeeded(values);
    var message = OutcomeCodec.encode(genuine);
    byte[] receipt = message.getReceipt().toByteArray();
    receipt[receipt.length - 1] ^= 1;
    byte[] envelope = sealed(message.toBuilder().setReceipt(ByteString.copyFrom(receipt)).build());
    assertThat(OutcomeCodec.open(envelope))
        .singleElement()
        .satisfies(
            heard -> {
              assertThat(heard.outcome().job()).isEqualTo(genuine.job());
              assertThat(
                      OutcomeCodec.VERIFIER.isSigned(
                          Objects.requireNonNull(heard.outcome().receipt())))
                  .isFalse();
            });
    assertThat(ReceiptCodec.isSigned(Objects.requireNonNull(genuine.receipt()))).isTrue();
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
    return SignedEnvelope.seal(REQUESTER, OutcomeCodec.DOMAIN, type, statement.toByteArray())
        .encoded();
  }
}
