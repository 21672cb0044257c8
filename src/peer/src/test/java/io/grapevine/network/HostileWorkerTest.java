package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Priority;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pubsub.GossipService;
import io.grapevine.libp2p.pubsub.TopicReader;
import io.grapevine.libp2p.pubsub.TopicSnapshot;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.network.wire.AnnouncementCodec;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.network.wire.Messages;
import io.grapevine.network.wire.OfferCodec;
import io.grapevine.network.wire.RandomValues;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.network.wire.WorkTypeAnswer;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A worker that was invited to render ignores the rules. Its victim is an ordinary peer. */
@Tag("slow")
class HostileWorkerTest {
  private static final WorkType OWN = new WorkType("render");
  private static final WorkType FOREIGN = ScriptedRunner.ECHO;

  private final RandomValues values = new RandomValues(Randomised.ofSeed(21));
  private final KeyPair key = KeyPair.generate(new SecureRandom());
  private final PeerNetwork victim = Networks.own(key);
  private final RawPeer hostile = new RawPeer();
  private final RecordedEvents events = new RecordedEvents();
  private final Map<String, TopicReader> readers = new HashMap<>();
  private final Membership membership;
  private final PeerPermissions permissions;
  private final NetworkContext context;

  HostileWorkerTest(@TempDir Path folder) throws Exception {
    Digest nonce = Digest.of(new byte[0]);
    MembershipFile file = new MembershipFile(folder.resolve("network.keys"));
    file.create(
        PreSharedKey.generate(new SecureRandom()),
        MemberList.found(key, nonce)
            .admit(key, hostile.id(), new Rights(List.of(OWN), "", false), nonce));
    membership = Membership.load(key, file, InstantSource.system());
    permissions = new PeerPermissions(key.peerId(), membership, null);
    context =
        new NetworkContext(
            new PeerNetwork(victim.host(), new DirectGossip(), Optional.empty()),
            new NetworkConfig(PeerSettings.folder(), permissions, true),
            events,
            NetworkObserver.NONE,
            JobTracing.NONE);
    new GossipSubscriber(context).start(Set.of(OWN));
  }

  @AfterEach
  void stop() {
    hostile.close();
    victim.close();
  }

  @Test
  void bidCountsOnlyForAnOfferOfItsOwnType() {
    BidReceiver receiver = new BidReceiver(context);
    for (WorkType type : List.of(OWN, FOREIGN)) {
      Bid bid = values.bid(hostile.id());
      receiver.offered(offer(bid.offer(), type, key.peerId()));
      receiver.receive(hostile.id(), new BidMessage.Placed(bid));
    }
    receiver.receive(hostile.id(), new BidMessage.Placed(values.bid(hostile.id())));

    assertThat(events.schedulerEvents.remove()).isInstanceOf(SchedulerEvent.BidReceived.class);
    assertThat(events.schedulerEvents)
        .hasSize(2)
        .allMatch(it -> it.toString().contains("invitation does not include this work type"));
  }

  @Test
  void offerAndOutcomeAreIgnoredUntilItIsAFullMember() throws Exception {
    publishOfferAndOutcome();
    assertThat(events.gossip).isEmpty();

    membership.setTypes(hostile.id(), List.of(), true);

    publishOfferAndOutcome();
    assertThat(events.gossip).hasSize(2);
  }

  @Test
  void unknownPeerIsRestrictedAndMayRunNoWorkType() {
    PeerId invented = values.peer();

    assertThat(permissions.isRestricted(invented)).isTrue();
    assertThat(permissions.mayDo(invented, OWN)).isFalse();
  }

  @Test
  void awardNeverReachesTheWorker() throws Exception {
    new IncomingAttempts(context, new FileServer(context)).start();
    Content payload = Content.of("text/plain", new byte[1]);

    try (var stream = new RawWorkStream(hostile.open(victim, Topics.WORK_PROTOCOL))) {
      stream.send(
          hostile.award(new AttemptId(JobId.at(1, 2, 3), 1), RawPeer.NEVER_BID, 1, payload));

      assertThat(stream.read()).isEqualTo(new WorkMessage.Reset());
    }
    assertThat(events.workerEvents).isEmpty();
  }

  @Test
  void announcementLosesTheOtherTypes() throws Exception {
    publish(Topics.PEERS, AnnouncementCodec.encode(announcement(), new byte[0]));

    assertThat(((Announcement) events.gossip.remove()).workTypes()).containsExactly(OWN);
  }

  @Test
  void descriptionCountsOnlyForItsOwnType() throws Exception {
    WorkTypeAnswer answer = WorkTypeAnswer.newBuilder().setDescription("mine").build();
    hostile.serve(
        Topics.WORK_TYPE_PROTOCOL,
        new FrameServer(100, 100, OutgoingFixture.PATIENT, NetworkObserver.NONE, (_, _) -> answer));
    victim.host().connect(hostile.id(), hostile.host.addresses(), OutgoingFixture.PATIENT);
    List<KnownPeer> peers =
        List.of(new KnownPeer(permissions.permitted(announcement()), Instant.EPOCH, false));

    var directory =
        new WorkTypeDirectory(
            victim.host(), List.of(), () -> peers, permissions, NetworkObserver.NONE);

    assertThat(directory.all()).extracting(WorkTypeDescription::type).containsExactly(OWN);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void childOrLastStepOfAnotherTypeFailsTheAttempt(boolean isLast) throws Exception {
    membership.setTypes(hostile.id(), List.of(ScriptedRunner.ECHO), true);
    String list = "{\"type\":\"echo\"}\n{\"type\":\"deploy\",\"last\":" + isLast + "}\n";
    assertListIsRefused(list, "invitation does not include the work type deploy");
  }

  @Test
  void childOfItsOwnTypeFailsTheAttemptWithoutTheRightToChildren() throws Exception {
    membership.setTypes(hostile.id(), List.of(ScriptedRunner.ECHO), false);
    assertListIsRefused("{\"type\":\"echo\"}\n", "invitation does not allow it to return children");
  }

  @Test
  void awardIsNotSentToAWorkerThatIsNoLongerAllowedTheWorkType() throws Exception {
    try (var requester = new OutgoingFixture(hostile, context.config())) {
      requester.award(OutgoingFixture.attempt(1));

      assertThat(requester.events.nextOfAttempt())
          .asString()
          .contains("invitation does not include this work type");
    }
  }

  private void assertListIsRefused(String list, String reason) throws Exception {
    try (var requester = new OutgoingFixture(hostile, context.config())) {
      requester.award(OutgoingFixture.attempt(1));
      RawWorkStream stream = requester.stream();

      requester.deliver(
          stream,
          OutgoingFixture.readAward(stream),
          Content.of(ListTypes.CHILDREN, list.getBytes(UTF_8)));

      assertThatThrownBy(() -> requester.result(OutgoingFixture.attempt(1)))
          .hasMessageContaining(reason);
    }
  }

  private Announcement announcement() {
    return JobSamples.announcement(
        hostile.id(),
        "gpu",
        new TreeSet<>(Set.of(OWN, FOREIGN)),
        values.load(),
        "1",
        Attributes.NONE);
  }

  private void publishOfferAndOutcome() throws IOException {
    publish(Topics.offers(OWN), OfferCodec.encode(offer(1, OWN, hostile.id()), new byte[0]));
    KeyPair second = KeyPair.generate(new SecureRandom());
    publish(
        Topics.OUTCOMES,
        Messages.sealed(second, values.outcome(second.peerId(), second)).signed().array());
  }

  private void publish(String topic, byte[] message) throws IOException {
    requireNonNull(readers.get(topic)).read(hostile.id(), message).run();
  }

  private static Offer offer(long id, WorkType type, PeerId requester) {
    return new Offer(id, type, requester, 1, Priority.NORMAL, Sample.ALL, List.of(), Set.of());
  }

  /** Lets a test deliver a message on its own thread, and so see that nothing has followed. */
  private final class DirectGossip implements GossipService {
    @Override
    public void subscribe(String topic, TopicReader reader) {
      readers.put(topic, reader);
    }

    @Override
    public int publish(String topic, byte[] message) {
      return 0;
    }

    @Override
    public Set<PeerId> subscribers(String topic) {
      return Set.of();
    }

    @Override
    public List<TopicSnapshot> topics() {
      return List.of();
    }

    @Override
    public void close() {}
  }
}
