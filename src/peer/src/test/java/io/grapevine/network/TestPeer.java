package io.grapevine.network;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.coordination.peer.PeerCoordination;
import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.Outcome;
import io.grapevine.job.WorkType;
import io.grapevine.ledger.OutcomeQuery;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pubsub.GossipService;
import io.grapevine.libp2p.pubsub.TopicReader;
import io.grapevine.libp2p.pubsub.TopicSnapshot;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Settings;
import io.grapevine.testing.TestComponents;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A whole peer on a port of its own on loopback. */
public final class TestPeer implements AutoCloseable {
  /** Where a test does not say otherwise, its end does not wait for what still runs. */
  private static final Duration DRAIN_LIMIT = Duration.ofMillis(100);

  final PeerNetwork network;
  final Libp2pJobNetwork exchange;
  final FileFolder folder;
  public final PeerCoordination coordination;

  /** Protocols and topics on which something was refused. */
  final List<String> complaints = new CopyOnWriteArrayList<>();

  /** When dials of discovery failed, by {@link System#nanoTime}. */
  final List<Long> unreached = new CopyOnWriteArrayList<>();

  private Runnable closeStore = () -> {};

  private TestPeer(Networks networks, UnaryOperator<TestComponents> change) throws IOException {
    this(networks, Networks.config(), change);
  }

  private TestPeer(Networks networks, NetworkConfig config, UnaryOperator<TestComponents> change)
      throws IOException {
    network = networks.start();
    folder = config.folder();
    PeerNetwork watched = new PeerNetwork(network.host(), new WatchedGossip(), network.discovery());
    exchange = new Libp2pJobNetwork(watched, config, new Complaints(), JobTracing.NONE);
    TestComponents setup = new TestComponents(exchange, new InMemoryJobStore(), new EmptyCatalog());
    coordination =
        PeerCoordination.start(change.apply(setup.bounds(draining(DRAIN_LIMIT))).build());
    network.discovery().ifPresent(discovery -> discovery.start(new Complaints()::peerDialled));
  }

  public static TestPeer requester(Networks networks) throws IOException {
    return new TestPeer(networks, UnaryOperator.identity());
  }

  static TestPeer requester(Networks networks, Duration lease) throws IOException {
    return new TestPeer(networks, setup -> setup.bounds(config(lease, DRAIN_LIMIT)));
  }

  /** A requester with an identity and jobs of before. */
  public static TestPeer requester(KeyPair identity, JobStore store) throws IOException {
    return new TestPeer(() -> Networks.own(identity), setup -> setup.store(store));
  }

  static TestPeer worker(Networks networks, ScriptedRunner.Script script) throws IOException {
    ScriptedRunner runner = new ScriptedRunner(script);
    return new TestPeer(
        networks, setup -> setup.worker(Settings.worker(runner.concurrency()).config(), runner));
  }

  /** A worker that echoes, and keeps no ledger. */
  static TestPeer mereWorker() throws IOException {
    ScriptedRunner runner = new ScriptedRunner(payload -> payload);
    return new TestPeer(
        Networks.OWN,
        new NetworkConfig(PeerSettings.folder(), Networks.NO_RESTRICTIONS, false),
        setup -> setup.worker(Settings.worker(runner.concurrency()).config(), runner));
  }

  /** A worker that waits so long for its runs when it stops. */
  static TestPeer worker(Networks networks, ScriptedRunner.Script script, Duration drainLimit)
      throws IOException {
    ScriptedRunner runner = new ScriptedRunner(script);
    return new TestPeer(
        networks,
        setup ->
            setup
                .worker(Settings.worker(runner.concurrency()).config(), runner)
                .bounds(draining(drainLimit)));
  }

  private static CoordinationConfig draining(Duration limit) {
    return config(PeerSettings.coordination().lease(), limit);
  }

  private static CoordinationConfig config(Duration lease, Duration drainLimit) {
    CoordinationConfig bounds = PeerSettings.coordination();
    return new CoordinationConfig(
        bounds.maxAttempts(),
        bounds.policy(),
        bounds.dialTimeout(),
        lease,
        bounds.queue(),
        bounds.limits(),
        bounds.mailboxCapacity(),
        drainLimit);
  }

  /** A peer that is set up otherwise. */
  public static TestPeer of(Networks networks, UnaryOperator<TestComponents> change)
      throws IOException {
    return new TestPeer(networks, change);
  }

  /** A peer whose files arrive in this folder. */
  public static TestPeer of(
      KeyPair identity, FileFolder folder, UnaryOperator<TestComponents> change)
      throws IOException {
    TestPeer peer = new TestPeer(() -> Networks.own(identity), Networks.config(folder), change);
    folder.addPeer(peer.coordination::usesFilesOf);
    return peer;
  }

  /** A peer with a temporary SQLite file, which batches need. */
  public static TestPeer withStore(UnaryOperator<TestComponents> change) throws IOException {
    KeyPair identity = KeyPair.generate(new SecureRandom());
    Database database = Database.open(DatabaseConfig.of("memory"));
    SqlJobStore store =
        JobStores.open(
            database,
            identity.peerId(),
            JobStores.config(Duration.ofDays(1), 1_000, 1 << 28, Duration.ofSeconds(15)),
            InstantSource.system());
    TestPeer peer = of(identity, database.folder(), setup -> change.apply(setup.store(store)));
    peer.closeStore =
        () -> {
          store.close();
          database.close();
        };
    peer.startParentWatch(store);
    return peer;
  }

  /** Lets the store of this peer make the children of parents. */
  public void startParentWatch(SqlJobStore store) {
    storageOf(store).startParentWatch(coordination.childPolicy());
  }

  public JobTrees.Counts counts(JobId parent) {
    return coordination.store().trees().counts(parent);
  }

  /** The children that have ended after the one at a place, or all for 0. */
  public List<JobTrees.Ended> ended(JobId parent, int place) {
    JobTrees trees = coordination.store().trees();
    List<JobTrees.Ended> all = new ArrayList<>();
    for (var page = trees.endedAfter(parent, trees.sequenceOf(parent, place));
        !page.isEmpty();
        page = trees.endedAfter(parent, page.getLast().sequence())) {
      all.addAll(page);
    }
    return all;
  }

  public PeerId id() {
    return network.host().peerId();
  }

  public void connect(TestPeer other) throws IOException {
    network.host().connect(other.id(), other.network.host().addresses(), Duration.ofSeconds(5));
  }

  JobId submit(WorkType type, String text, @Nullable Duration timeout) {
    return submit(type, Content.of("text/plain", text.getBytes(UTF_8)), timeout);
  }

  JobId submit(WorkType type, Content payload, @Nullable Duration timeout) {
    Submission answer =
        coordination.submit(
            new JobRequest(type, payload, JobOptions.builder().timeout(timeout).build(), "", null));
    if (answer instanceof Submission.Accepted accepted) {
      return accepted.job().id();
    }
    throw new AssertionError("not accepted: " + answer);
  }

  /** Submits an echo job and waits for its end. */
  Job echo(String text) throws InterruptedException {
    return finished(submit(ScriptedRunner.ECHO, text, null));
  }

  Job finished(JobId id) throws InterruptedException {
    Job job = coordination.await(id, Duration.ofSeconds(20)).orElseThrow();
    if (!job.status().isFinal()) {
      throw new AssertionError("not over in time: " + coordination.store().history(id));
    }
    return job;
  }

  public List<Outcome> outcomes() {
    return coordination.ledger().page(new OutcomeQuery(Long.MAX_VALUE, 100)).outcomes().stream()
        .map(heard -> heard.outcome())
        .toList();
  }

  /** Breaks all connections. The peer itself runs until it is closed. */
  public void kill() {
    network.close();
  }

  @Override
  public void close() {
    coordination.close();
    kill();
    closeStore.run();
  }

  private final class Complaints implements NetworkObserver {
    @Override
    public void streamMalformed(String protocol) {
      complaints.add(protocol);
    }

    @Override
    public void peerDialled(boolean reached) {
      if (!reached) {
        unreached.add(System.nanoTime());
      }
    }
  }

  /** Knows no work type, and accepts every payload. */
  public static final class EmptyCatalog implements WorkCatalog {
    @Override
    public List<WorkTypeDescription> all() {
      return List.of();
    }

    @Override
    public List<PayloadError> check(WorkType type, Content payload) {
      return List.of();
    }
  }

  /** Notes the topics on which a message was rejected. */
  private final class WatchedGossip implements GossipService {
    @Override
    public void subscribe(String topic, TopicReader reader) {
      network
          .gossip()
          .subscribe(
              topic,
              (author, message) -> {
                try {
                  return reader.read(author, message);
                } catch (MalformedException rejected) {
                  complaints.add(topic);
                  throw rejected;
                }
              });
    }

    @Override
    public int publish(String topic, byte[] message) {
      return network.gossip().publish(topic, message);
    }

    @Override
    public Set<PeerId> subscribers(String topic) {
      return network.gossip().subscribers(topic);
    }

    @Override
    public List<TopicSnapshot> topics() {
      return network.gossip().topics();
    }

    @Override
    public void close() {
      network.gossip().close();
    }
  }
}
