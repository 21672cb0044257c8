package io.grapevine.network.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Outcome;
import io.grapevine.job.PackedContent;
import io.grapevine.job.Priority;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.gossip.MessageSigner;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import io.grapevine.network.Topics;
import io.grapevine.testing.Fixtures;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.SignedReceipts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The test vectors beside {@code docs/reference/wire-protocol.md} are one echo job and an example
 * of each other message, made by the production codecs. A change of the wire format changes the
 * file, so the page cannot drift unnoticed.
 */
class ProtocolVectorsTest {
  private static final Path FILE = Path.of("docs/reference/protocol-vectors.json");
  private static final String CHANGED =
      "The wire format has changed. If older peers can read it, update"
          + " docs/reference/wire-protocol.md, and record the vectors as"
          + " docs/develop/compatibility.md says.";
  private static final HexFormat HEX = HexFormat.of();
  private static final JsonMapper JSON = JsonMapper.shared();

  // The first two keys of the test vectors in RFC 8032: seed, then public key.
  private static final String REQUESTER_KEY =
      "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"
          + "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
  private static final String WORKER_KEY =
      "4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb"
          + "3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c";

  private static final JobId JOB =
      new JobId(UUID.fromString("01890a5d-ac96-774b-bcce-b302099a8057"));
  private static final WorkType TYPE = new WorkType("echo");
  private static final Content PAYLOAD =
      Content.of("application/json", "{\"hello\":\"world\"}".getBytes(UTF_8));
  private static final JobOptions AT_LEAST_ONCE =
      JobOptions.withDelivery(Delivery.AT_LEAST_ONCE).build();
  private static final Bytes NO_RECEIPTS = Bytes.wrap(new byte[0]);
  private static final long OFFER = 0x1122334455667788L;
  private static final long TICKET = 0x0102030405060709L;
  private static final Blob ZEROS = Blob.of(new byte[100_000]);
  private static final Duration SLOT_TIME = Duration.ofSeconds(3);
  private static final ReservationId RESERVATION = new ReservationId(0x0123456789abcdefL);
  private static final AwardToken TOKEN = new AwardToken(0x0011223344556677L, 0x8899aabbccddeeffL);
  private static final Bytes DIGEST_KEY = Bytes.wrap(HEX.parseHex("0f1e2d3c4b5a6978".repeat(4)));
  private static final Digest RESULT_DIGEST = JobSamples.keyedDigest(DIGEST_KEY, PAYLOAD.bytes());
  private static final AttemptId ATTEMPT = new AttemptId(JOB, 1);
  private static final Usage USAGE =
      new Usage(Duration.ofMillis(2), PAYLOAD.size(), PAYLOAD.size());

  private final ObjectNode vectors = JSON.createObjectNode();

  @Test
  void vectorsAreWhatTheCodecsWrite() throws Exception {
    KeyPair requester = key("requester", REQUESTER_KEY);
    KeyPair worker = key("worker", WORKER_KEY);
    vectors
        .putObject("job")
        .put("id", JOB.value().toString())
        .put("submitter", "alice")
        .put("payload", new String(PAYLOAD.bytes().array(), UTF_8))
        .put("payloadDigest", HEX.formatHex(PAYLOAD.digest().toBytes()))
        .put("digestKey", HEX.formatHex(DIGEST_KEY.array()))
        .put("resultDigest", RESULT_DIGEST.hex());
    gossip("offer", requester, Topics.offers(TYPE), offer(requester));
    streams(requester, worker);
    outcome(requester, worker);
    members(requester, worker.peerId());
    otherWorkMessages();
    children(requester, worker);
    announcement(worker);
    questions();
    files();
    treeOfFiles(requester, worker);
    assertThat(
            Stream.of(Part.getDescriptor(), BidFrame.getDescriptor())
                .flatMap(frame -> frame.getOneofs().getFirst().getFields().stream())
                .map(kind -> kind.getJsonName()))
        .as("each kind of message has a vector")
        .isSubsetOf(vectors.propertyNames());

    String written = JSON.writerWithDefaultPrettyPrinter().writeValueAsString(vectors) + "\n";
    assertThat(written).as(CHANGED).isEqualTo(Fixtures.read(FILE, () -> written));
  }

  private KeyPair key(String name, String seedAndPublicKey) throws MalformedException {
    KeyPair key = KeyPair.decodePrivateKey(HEX.parseHex("08011240" + seedAndPublicKey));
    vectors
        .putObject(name)
        .put("privateKey", HEX.formatHex(key.encodedPrivateKey()))
        .put("peerId", key.peerId().toString())
        .put("peerIdBytes", HEX.formatHex(key.peerId().toBytes()))
        .put("position", Sample.position(key.peerId()));
    return key;
  }

  private void members(KeyPair first, PeerId other) throws MembershipException {
    Digest nonce = Digest.ofDigest(DIGEST_KEY.array());
    MemberList list =
        MemberList.found(first, nonce)
            .admit(first, other, Rights.FULL, nonce)
            .remove(first, other, nonce)
            .appoint(first, other, nonce);
    var statements =
        vectors.putObject("members").put("network", list.id().hex()).putArray("statements");
    list.statements().forEach(statement -> statements.add(HEX.formatHex(statement.toBytes())));
  }

  private static byte[] offer(KeyPair requester) throws MalformedException {
    Offer offer =
        new Offer(
            OFFER, TYPE, requester.peerId(), 1, Priority.NORMAL, Sample.ALL, List.of(), Set.of());
    PeerRecord record =
        new PeerRecord(requester.peerId(), 1, List.of(Multiaddr.parse("/ip4/192.0.2.1/tcp/4001")));
    return OfferCodec.encode(offer, record.seal(requester).encoded());
  }

  /** What is said on the streams, each message behind its length. */
  private void streams(KeyPair requester, KeyPair worker) throws IOException {
    Bid bid =
        new Bid(
            OFFER,
            worker.peerId(),
            RESERVATION,
            2,
            null,
            SLOT_TIME,
            8 << 20,
            new Load(0, 2, 4, 0.25, 0.5),
            null,
            Attributes.NONE,
            null);
    stream("bid", BidCodec.encode(new BidMessage.Placed(bid)), new byte[0]);
    Refusal refusal = new Refusal(OFFER, worker.peerId(), RefusalReason.BUSY, "no free slot");
    stream("refusal", BidCodec.encode(new BidMessage.Refused(refusal)), new byte[0]);
    WorkMessage.Award award =
        new WorkMessage.Award(
            ATTEMPT,
            RESERVATION,
            new AwardCredential(requester.peerId(), TOKEN, 0),
            TYPE,
            PAYLOAD.size(),
            PAYLOAD.digest(),
            DIGEST_KEY,
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            0,
            "alice",
            false,
            0,
            Map.of(),
            false);
    byte[] content = PAYLOAD.bytes().array();
    work("award", award, new byte[0]);
    work("confirmation", new WorkMessage.Confirmation(false), new byte[0]);
    work("payload", new WorkMessage.Payload(PAYLOAD.mediaType(), PAYLOAD.size(), 0, null), content);
    work("running", new WorkMessage.Running("1.4.2"), new byte[0]);
    stream("heartbeat", frame(NO_RECEIPTS), new byte[0]);
    work(
        "log",
        new WorkMessage.Log(new LogPiece(6, Bytes.wrap("hello\n".getBytes(UTF_8)))),
        new byte[0]);
    Receipt receipt = receipt(requester, worker);
    var result = new WorkMessage.Result(PAYLOAD.mediaType(), PAYLOAD.size(), 0, SLOT_TIME);
    stream("result", frame(receipt.envelope(), result), content);
    work("acknowledgement", new WorkMessage.Acknowledgement(), new byte[0]);
    vectors.put("receipt", HEX.formatHex(receipt.envelope().array()));
    stream(
        "confirmationAndResult",
        frame(receipt.envelope(), new WorkMessage.Confirmation(false), result),
        content);
  }

  private void otherWorkMessages() throws IOException {
    byte[] none = new byte[0];
    Failure failure =
        new Failure(
            FailureCode.WORK_FAILED, "no paper", true, Duration.ofSeconds(30), "at print", null);
    work("decline", new WorkMessage.Decline(DeclineReason.NO_CAPACITY, "no free slot"), none);
    work("progress", new WorkMessage.Progressed(new Progress(50, "page 1 of 2")), none);

    work("stopping", new WorkMessage.Stopping(), none);
    work("failure", new WorkMessage.WorkFailure(failure, true, SLOT_TIME), none);
    work(
        "mismatch",
        new WorkMessage.WorkFailure(Failure.mismatch("v2", "lang is missing"), false, SLOT_TIME),
        none);
    work("cancel", new WorkMessage.Cancel("not needed"), none);
    work("reset", new WorkMessage.Reset(), none);
  }

  /** A result that lists one child and a last step. */
  private void children(KeyPair requester, KeyPair worker) throws IOException {
    Child child = new Child(TYPE, PAYLOAD, AT_LEAST_ONCE.toBuilder().maxAttempts(5).build());
    Child last = new Child(TYPE, PAYLOAD, AT_LEAST_ONCE, true, "results");
    byte[] list = ChildList.of(List.of(child, last)).bytes().array();
    Receipt receipt =
        SignedReceipts.seal(
            worker,
            ATTEMPT,
            requester.peerId(),
            JobSamples.keyedDigest(DIGEST_KEY, Bytes.wrap(list)),
            new Usage(Duration.ofMillis(2), PAYLOAD.size(), list.length));
    var result = new WorkMessage.Result(ListTypes.CHILDREN, list.length, 0, SLOT_TIME);
    stream("resultWithChildren", frame(receipt.envelope(), result), list);
  }

  /** A payload with a file of 100 000 zeros, and a request for all but its first 1 000 bytes. */
  private void files() throws IOException {
    Content payload =
        Content.of(
            Content.JSON,
            Blob.of("{\"video\":null}".getBytes(UTF_8)),
            FileList.of(List.of(new FileEntry("/video", "a.mkv", "video/x-matroska", ZEROS))));
    value("valueWithFile", payload);
    byte[] manifest = PackedContent.pack(payload, 65_536);
    work(
        "payloadWithFile",
        new WorkMessage.Payload(Content.JSON, manifest.length, TICKET, null),
        manifest);
    var wanted =
        WantedBlob.newBuilder().setDigest(WireFields.digest(ZEROS.digest())).setOffset(1_000);
    message("fileRequest", FileRequest.newBuilder().setTicket(TICKET).addBlobs(wanted));
  }

  /**
   * A result lists two children that share the file of zeros, and a last step. The first child then
   * gets its payload, and returns one file. The small files come with the manifests.
   */
  private void treeOfFiles(KeyPair requester, KeyPair worker) throws IOException {
    Child last = new Child(TYPE, PAYLOAD, AT_LEAST_ONCE, true, "results");
    Content list = ChildList.of(List.of(childWithFiles("one"), childWithFiles("two"), last));
    value("childrenWithFiles", list);
    resultWithManifest("resultWithChildrenAndFiles", list, requester, worker);
    Content payload = requireNonNull(new ChildList(list, TYPE, 0).next()).payload();
    byte[] manifest = PackedContent.pack(payload, 65_536);
    work(
        "payloadOfChild",
        new WorkMessage.Payload(Content.JSON, manifest.length, TICKET, null),
        manifest);
    Content file = Content.ofFile("done.txt", "text/plain", Blob.of("ONE".getBytes(UTF_8)));
    resultWithManifest("resultOfChild", file, requester, worker);
  }

  private static Child childWithFiles(String part) {
    FileList files =
        FileList.of(
            List.of(
                new FileEntry("/logo", "logo.png", "image/png", ZEROS),
                new FileEntry(
                    "/part", part + ".txt", "text/plain", Blob.of(part.getBytes(UTF_8)))));
    Blob body = Blob.of("{\"logo\":null,\"part\":null}".getBytes(UTF_8));
    return new Child(TYPE, Content.of(Content.JSON, body, files), AT_LEAST_ONCE);
  }

  private void resultWithManifest(String name, Content content, KeyPair requester, KeyPair worker)
      throws IOException {
    Receipt receipt =
        SignedReceipts.seal(
            worker,
            ATTEMPT,
            requester.peerId(),
            content.fingerprint().keyed(DIGEST_KEY),
            new Usage(Duration.ofMillis(2), PAYLOAD.size(), content.size()));
    byte[] manifest = PackedContent.pack(content, 65_536);
    var result = new WorkMessage.Result(content.mediaType(), manifest.length, TICKET, SLOT_TIME);
    stream(name, frame(receipt.envelope(), result), manifest);
  }

  private void value(String name, Content content) {
    vectors
        .putObject(name)
        .put("body", content.bytes().text())
        .put("list", content.files().text().bytes().text())
        .put("size", content.size())
        .put("fingerprint", content.fingerprint().hex());
  }

  private void announcement(KeyPair worker) throws MalformedException {
    Attributes attributes = Attributes.of(Map.of("zone", "eu"));
    Announcement announcement =
        new Announcement(
            worker.peerId(),
            "studio",
            new TreeSet<>(Set.of(TYPE)),
            new Load(0, 2, 4, 0.25, 0.5),
            "0.1.0",
            attributes,
            Duration.ofSeconds(20),
            new Announcement.Code("1.4.2", "SyntaxError"),
            List.of(Announcement.LEDGER),
            Map.of(new WorkType("print"), "no paper"));
    PeerRecord record =
        new PeerRecord(worker.peerId(), 1, List.of(Multiaddr.parse("/ip4/192.0.2.2/tcp/4001")));
    gossip(
        "announcement",
        worker,
        Topics.PEERS,
        AnnouncementCodec.encode(announcement, record.seal(worker).encoded()));
  }

  /** These messages have no codec, so their vectors pin the numbers and types of their fields. */
  private void questions() throws IOException {
    message(
        "attemptRequest",
        AttemptRequest.newBuilder().setJobId(WireFields.jobId(JOB)).setAttempt(1));
    message("attemptAnswer", AttemptAnswer.newBuilder().setOver(true));
    message("workTypeRequest", WorkTypeRequest.newBuilder().setWorkType(TYPE.name()));
    message(
        "workTypeAnswer",
        WorkTypeAnswer.newBuilder()
            .setDescription("Returns its payload.")
            .setPayloadSchema("{}")
            .setExample("1"));
    message("ledgerRequest", LedgerRequest.newBuilder().setMaxAgeMs(60_000));
    message(
        "ledgerAnswer", LedgerAnswer.newBuilder().addEnvelopes(vector("/outcome/data")).setNext(2));
    message("nextLedgerRequest", LedgerRequest.newBuilder().setFrom(2));
    message(
        "memberMessage",
        MemberMessage.newBuilder()
            .addStatements(vector("/members/statements/0"))
            .setSecret(vector("/job/digestKey"))
            .setVerdict(MemberVerdict.MEMBER_VERDICT_ADMITTED));
  }

  private ByteString vector(String pointer) {
    return ByteString.fromHex(vectors.requiredAt(pointer).asString());
  }

  private void message(String name, MessageLite.Builder message) throws IOException {
    stream(name, message.build().toByteArray(), new byte[0]);
  }

  private static Receipt receipt(KeyPair requester, KeyPair worker) {
    return SignedReceipts.seal(worker, ATTEMPT, requester.peerId(), RESULT_DIGEST, USAGE);
  }

  private void outcome(KeyPair requester, KeyPair worker) throws MalformedException {
    Outcome outcome =
        new Outcome(
            JOB,
            TYPE,
            JobStatus.SUCCEEDED,
            requester.peerId(),
            worker.peerId(),
            1,
            null,
            receipt(requester, worker),
            5);
    byte[] envelope = Messages.sealed(requester, outcome).signed().array();
    assertThat(SignedEnvelope.open(envelope, OutcomeCodec.DOMAIN).peerId())
        .isEqualTo(requester.peerId());
    gossip("outcome", requester, Topics.OUTCOMES, envelope);
  }

  private void gossip(String name, KeyPair author, String topic, byte[] data) {
    vectors
        .putObject(name)
        .put("topic", topic)
        .put("data", HEX.formatHex(data))
        .put(
            "signedMessage",
            HEX.formatHex(new MessageSigner(author).sign(1, topic, data).encoded()));
  }

  private void work(String name, WorkMessage message, byte[] content) throws IOException {
    stream(name, frame(NO_RECEIPTS, message), content);
  }

  private static byte[] frame(Bytes receipts, WorkMessage... messages) {
    var parts = Stream.of(messages).map(it -> new WorkMessage.Part(1, it)).toList();
    return WorkCodec.encode(new WorkMessage.Frame(parts, receipts));
  }

  private void stream(String name, byte[] frame, byte[] content) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(LengthPrefixed.frame(frame));
    out.write(content);
    vectors.put(name, HEX.formatHex(out.toByteArray()));
  }
}
