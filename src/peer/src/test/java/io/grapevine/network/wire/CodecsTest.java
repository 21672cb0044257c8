package io.grapevine.network.wire;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Receipt;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.SignedReceipts;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CodecsTest {
  private static final KeyPair REQUESTER = KeyPair.generate(new SecureRandom());
  private static final KeyPair WORKER = KeyPair.generate(new SecureRandom());
  private static final PeerId SENDER = WORKER.peerId();

  /** Reads what may be anything. */
  private interface Reader {
    Object read(byte[] encoded) throws MalformedException;
  }

  @Test
  void offersSurviveEncodingAndDecoding() {
    Randomised.runs(300)
        .check(
            random -> {
              Offer offer = new RandomValues(random).offer();
              byte[] origin = Randomised.bytes(random, 0, 300);
              byte[] encoded = OfferCodec.encode(offer, origin);
              assertThat(encoded).hasSizeLessThanOrEqualTo(OfferCodec.MAX_BYTES);
              assertThat(OfferCodec.decode(encoded))
                  .isEqualTo(new OfferCodec.Decoded(offer, Bytes.wrap(origin)));
            });
  }

  @Test
  void mismatchKeepsItsSchema() throws MalformedException {
    var mismatch = io.grapevine.job.Failure.mismatch("v2", "size is missing");
    assertThat(WireFields.failure(WireFields.failure(mismatch)).schema()).isEqualTo("v2");
  }

  @Test
  void bidMessagesSurviveEncodingAndDecoding() {
    Randomised.runs(300)
        .check(
            random -> {
              BidMessage message = new RandomValues(random).bidMessage(SENDER);
              byte[] encoded = BidCodec.encode(message);
              assertThat(encoded).hasSizeLessThanOrEqualTo(BidCodec.MAX_FRAME);
              assertThat(BidCodec.decode(encoded, SENDER)).isEqualTo(message);
            });
  }

  @Test
  void workMessagesSurviveEncodingAndDecoding() {
    Randomised.runs(500)
        .check(
            random -> {
              WorkMessage message = new RandomValues(random).workMessage();
              byte[] encoded = encodeAlone(message);
              assertThat(encoded).hasSizeLessThanOrEqualTo(WorkCodec.MAX_FRAME);
              assertThat(decodeAlone(encoded)).isEqualTo(message);
            });
  }

  @Test
  void framesSurviveEncodingAndDecoding() {
    Randomised.runs(100)
        .check(
            random -> {
              WorkMessage.Frame frame = new RandomValues(random).frame();
              assertThat(WorkCodec.decode(WorkCodec.encode(frame))).isEqualTo(frame);
            });
  }

  @Test
  void frameWithTooManyPartsIsMalformed() throws MalformedException {
    Bytes nothing = Bytes.wrap(new byte[0]);
    var reset = new WorkMessage.Part(1, new WorkMessage.Reset());
    var full = new WorkMessage.Frame(nCopies(256, reset), nothing);
    assertThat(WorkCodec.decode(WorkCodec.encode(full))).isEqualTo(full);
    byte[] tooMany = WorkCodec.encode(new WorkMessage.Frame(nCopies(257, reset), nothing));
    assertThatThrownBy(() -> WorkCodec.decode(tooMany)).isInstanceOf(MalformedException.class);
  }

  @Test
  void submitterThatIsNoNameOfAClientIsMalformed() throws MalformedException {
    byte[] award = encodeAlone(new RandomValues(Randomised.ofSeed(16)).award());
    WorkFrame.Builder frame = WireFields.parse(WorkFrame.parser(), award).toBuilder();
    frame.getPartsBuilder(0).getAwardBuilder().setSubmitter("ada\nadmin");
    assertThatThrownBy(() -> WorkCodec.decode(frame.build().toByteArray()))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void malformedTraceOfAPayloadIsIgnored() {
    Randomised.runs(200)
        .check(
            random -> {
              WorkMessage.Payload payload = new WorkMessage.Payload("text/plain", 7, 0, null);
              byte[] noise = Randomised.bytes(random, 1, 300);
              WorkFrame.Builder frame =
                  WireFields.parse(WorkFrame.parser(), encodeAlone(payload)).toBuilder();
              frame
                  .getPartsBuilder(0)
                  .getPayloadBuilder()
                  .setTraceparent(ByteString.copyFrom(noise));
              byte[] encoded = frame.build().toByteArray();
              assertThat(((WorkMessage.Payload) decodeAlone(encoded)).trace()).isNull();
            });
  }

  @Test
  void outcomesAndReceiptsSurviveEncodingAndDecoding() {
    Randomised.runs(50)
        .check(
            random -> {
              Outcome outcome = new RandomValues(random).outcome(REQUESTER.peerId(), WORKER);
              OutcomeEnvelope sealed = Messages.sealed(REQUESTER, outcome);
              OutcomeEnvelope opened = OutcomeCodec.open(sealed.signed().array());
              assertThat(opened).isEqualTo(sealed);
              assertThat(Messages.receiptEnvelopes(opened.outcomes()))
                  .isEqualTo(Messages.receiptEnvelopes(List.of(outcome)));
            });
  }

  @Test
  void announcementsSurviveEncodingAndDecoding() {
    Randomised.runs(200)
        .check(
            random -> {
              Announcement announcement = new RandomValues(random).announcement(SENDER);
              byte[] encoded = AnnouncementCodec.encode(announcement, new byte[0]);
              assertThat(AnnouncementCodec.decode(encoded, SENDER))
                  .isEqualTo(new AnnouncementCodec.Decoded(announcement, null));
            });
  }

  @Test
  @Tag("slow")
  void damagedMessageIsMalformedAtWorst() {
    Randomised.runs(20)
        .check(
            random -> {
              RandomValues values = new RandomValues(random);
              byte[] offer = OfferCodec.encode(values.offer(), Randomised.bytes(random, 0, 50));
              harmless(offer, OfferCodec::decode);
              byte[] bid = BidCodec.encode(values.bidMessage(SENDER));
              harmless(bid, encoded -> BidCodec.decode(encoded, SENDER));
              harmless(encodeAlone(values.workMessage()), WorkCodec::decode);
              harmless(WorkCodec.encode(values.frame()), WorkCodec::decode);
              byte[] announcement =
                  AnnouncementCodec.encode(
                      values.announcement(SENDER), Randomised.bytes(random, 0, 50));
              harmless(announcement, encoded -> AnnouncementCodec.decode(encoded, SENDER));
              byte[] noise = Randomised.bytes(random, 0, 200);
              harmless(noise, WorkCodec::decode);
              harmless(noise, OfferCodec::decode);
            });
  }

  @Test
  void envelopeThatIsCutOrChangedIsMalformed() {
    RandomValues values = new RandomValues(Randomised.ofSeed(11));
    Receipt receipt =
        SignedReceipts.seal(
            WORKER, values.attemptId(), REQUESTER.peerId(), values.digest(), values.usage());
    byte[] envelope = receipt.envelope().array();
    for (int i = 0; i < envelope.length; i++) {
      byte[] cut = Arrays.copyOf(envelope, i);
      assertThatThrownBy(() -> ReceiptCodec.open(cut)).isInstanceOf(MalformedException.class);
      byte[] changed = envelope.clone();
      changed[i] ^= 1;
      assertThatThrownBy(() -> ReceiptCodec.open(changed)).isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void outcomeThatItsRequesterDidNotSignIsMalformed() {
    RandomValues values = new RandomValues(Randomised.ofSeed(12));
    byte[] genuine =
        Messages.sealed(REQUESTER, values.outcome(REQUESTER.peerId(), WORKER)).signed().array();
    byte[] forged = signedBy(WORKER, OutcomeCodec.DOMAIN, "outcome", statement(genuine, false));
    assertThatThrownBy(() -> OutcomeCodec.open(forged))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("not signed by its requester");
  }

  @Test
  void receiptThatItsWorkerDidNotSignIsMalformed() {
    RandomValues values = new RandomValues(Randomised.ofSeed(13));
    byte[] genuine =
        SignedReceipts.seal(
                WORKER, values.attemptId(), REQUESTER.peerId(), values.digest(), values.usage())
            .envelope()
            .array();
    byte[] forged = signedBy(REQUESTER, ReceiptCodec.DOMAIN, "receipt", statement(genuine, true));
    assertThatThrownBy(() -> ReceiptCodec.open(forged))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("not signed by its worker");
  }

  @Test
  void outcomeWithAReceiptForAnotherRequesterIsMalformed() {
    RandomValues values = new RandomValues(Randomised.ofSeed(14));
    AttemptId attempt = values.attemptId();
    Receipt forOther =
        SignedReceipts.seal(WORKER, attempt, values.peer(), values.digest(), values.usage());
    Outcome boast =
        new Outcome(
            attempt.job(),
            values.type(),
            JobStatus.SUCCEEDED,
            REQUESTER.peerId(),
            SENDER,
            1,
            null,
            forOther);
    byte[] envelope = Messages.sealed(REQUESTER, boast).signed().array();
    assertThatThrownBy(() -> OutcomeCodec.open(envelope))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("another job or requester");
  }

  @Test
  void envelopeIsValidForItsOwnPurposeOnly() {
    RandomValues values = new RandomValues(Randomised.ofSeed(15));
    byte[] receipt =
        SignedReceipts.seal(REQUESTER, values.attemptId(), SENDER, values.digest(), values.usage())
            .envelope()
            .array();
    assertThatThrownBy(() -> OutcomeCodec.open(receipt)).isInstanceOf(MalformedException.class);
  }

  @Test
  void everyConstantHasItsWireValue() throws MalformedException {
    for (FailureCode code : FailureCode.values()) {
      assertMapped(code, FailureCode.class, io.grapevine.network.wire.FailureCode.class);
    }
    for (RefusalReason reason : RefusalReason.values()) {
      assertMapped(reason, RefusalReason.class, io.grapevine.network.wire.RefusalReason.class);
    }
    for (DeclineReason reason : DeclineReason.values()) {
      assertMapped(reason, DeclineReason.class, io.grapevine.network.wire.DeclineReason.class);
    }
    for (JobStatus status : JobStatus.values()) {
      if (status.isFinal()) {
        assertMapped(status, JobStatus.class, OutcomeStatus.class);
      }
    }
  }

  @Test
  void unknownReasonsOfNewerPeersAreReadAsGeneralOnes() throws MalformedException {
    BidFrame.Builder refusal = BidFrame.newBuilder();
    refusal.getRefusalBuilder().setOfferId(1).setReasonValue(99);
    assertThat(BidCodec.decode(refusal.build().toByteArray(), SENDER))
        .isInstanceOfSatisfying(
            BidMessage.Refused.class,
            refused -> assertThat(refused.refusal().reason()).isEqualTo(RefusalReason.UNAVAILABLE));
    WorkFrame.Builder decline = WorkFrame.newBuilder().addParts(Part.getDefaultInstance());
    decline.getPartsBuilder(0).getDeclineBuilder().setReasonValue(99);
    assertThat(decodeAlone(decline.build().toByteArray()))
        .isEqualTo(new WorkMessage.Decline(DeclineReason.INVALID, ""));
    WorkFrame.Builder failure = WorkFrame.newBuilder().addParts(Part.getDefaultInstance());
    failure.getPartsBuilder(0).getFailureBuilder().getFailureBuilder().setCodeValue(99);
    assertThat(decodeAlone(failure.build().toByteArray()))
        .isEqualTo(
            new WorkMessage.WorkFailure(
                new Failure(FailureCode.WORK_FAILED, "", false), true, Duration.ZERO));
    failure.getPartsBuilder(0).getFailureBuilder().getFailureBuilder().clearCode();
    assertThatThrownBy(() -> decodeAlone(failure.build().toByteArray()))
        .isInstanceOf(MalformedException.class);
  }

  private static <E extends Enum<E>, W extends Enum<W>> void assertMapped(
      E constant, Class<E> type, Class<W> wireType) throws MalformedException {
    W wire = WireFields.wireConstant(wireType, constant);
    assertThat(WireFields.constant(type, wire)).isEqualTo(constant);
  }

  private static byte[] encodeAlone(WorkMessage message) {
    return WorkCodec.encode(
        new WorkMessage.Frame(List.of(new WorkMessage.Part(1, message)), Bytes.wrap(new byte[0])));
  }

  private static WorkMessage decodeAlone(byte[] frame) throws MalformedException {
    return WorkCodec.decode(frame).parts().getFirst().message();
  }

  private static void harmless(byte[] encoded, Reader reader) {
    for (int i = 0; i <= encoded.length; i++) {
      read(Arrays.copyOf(encoded, i), reader);
      if (i < encoded.length) {
        byte[] changed = encoded.clone();
        changed[i] ^= (byte) (1 << (i % 8));
        read(changed, reader);
      }
    }
  }

  /** Anything but the one expected exception fails the test. */
  private static void read(byte[] encoded, Reader reader) {
    try {
      assertThat(reader.read(encoded)).isNotNull();
    } catch (MalformedException expected) {
      assertThat(expected.getMessage()).isNotEmpty();
    }
  }

  private static byte[] statement(byte[] envelope, boolean receipt) {
    try {
      String domain = receipt ? ReceiptCodec.DOMAIN : OutcomeCodec.DOMAIN;
      return SignedEnvelope.open(envelope, domain).payload();
    } catch (MalformedException impossible) {
      throw new AssertionError(impossible);
    }
  }

  private static byte[] signedBy(KeyPair signer, String domain, String kind, byte[] statement) {
    byte[] type = ("/grapevine/1/" + kind).getBytes(StandardCharsets.US_ASCII);
    return SignedEnvelope.seal(signer, domain, type, statement).encoded();
  }
}
