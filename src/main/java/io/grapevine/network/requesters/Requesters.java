package io.grapevine.network.requesters;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.FilesArrivingException;
import io.grapevine.coordination.HandOverException;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.HandOverStore.SizedJob;
import io.grapevine.coordination.HandOverStore.Transfer;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.OtherRequesters;
import io.grapevine.coordination.PeerNames;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Digest;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.Topics;
import io.grapevine.network.requesters.Contacts.Contact;
import io.grapevine.network.wire.RequesterAnswer;
import io.grapevine.network.wire.RequesterCall;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.network.wire.RequesterHello;
import io.grapevine.network.wire.SealedKey;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What this peer does together with the other requesters of its private network. This class keeps
 * in touch with them, and decides where the jobs of this peer go when it stops or leaves. The parts
 * do the rest: {@link KeyClaims} keeps idempotency keys unique, {@link ReplicaDirectory} knows
 * whose jobs belong in a list, {@link HandOverSender} and {@link HandOverReceiver} move jobs, and
 * {@link HandOverChains} finds them afterwards.
 *
 * <p>Requesters greet each other on every new connection. A hello says whether its sender accepts
 * jobs, and proves which HTTP keys it has. It also has what the receiver may have missed while the
 * two were apart: idempotency keys, and statements about hand-overs. A background thread repeats
 * greetings that failed, once a second.
 *
 * <p>Suppose that Kubernetes scales three pods with SQLite down to two. The third pod drains, and
 * picks the first as its successor. It signs a statement that says so and sends it to all peers
 * <em>before</em> any job moves, so that they can find each job at every moment. It then transfers
 * its unfinished jobs, copies those that finished in the last hour, and says in a last hello that
 * it has handed over. If it crashes in between, it does not know whether a transfer has arrived. It
 * leaves those jobs alone until it is back and has asked the successor for its verdict, so no job
 * gets two requesters.
 *
 * <p>Peers that share a database hand nothing over. They take over each other's jobs when a lease
 * ends.
 */
public final class Requesters implements OtherRequesters, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Requesters.class);

  private static final int STREAMS_PER_PEER = 4;
  private static final int PROOFS_MAX = 16;

  /** Time for the unfinished jobs at a stop. It is long, since the peer may never come back. */
  private static final Duration STOP_LIMIT = Duration.ofMinutes(2);

  /** Finished jobs are copied until this time after the begin of the hand-over. */
  private static final Duration COPY_LIMIT = Duration.ofSeconds(10);

  private static final Duration COMMAND_LIMIT = Duration.ofSeconds(30);

  /** A replica gets the jobs that finished in this time, since their clients may still ask. */
  private static final Duration FINISHED_AGE = Duration.ofHours(1);

  private final RequestersContext context;
  private final Host host;
  private final NetworkMembers members;
  private final HandOverStore store;
  private final KeyClaims claims;
  private final ReplicaDirectory directory;
  private final HandOverReceiver receiver;
  private final HandOverSender sender;

  /** Held while transfers are sent or settled. */
  private final ReentrantLock sending = new ReentrantLock();

  private final Ticks ticks;
  private volatile boolean isClosed;
  private volatile boolean hasHandedOver;
  private volatile boolean mayBeUnsettled = true;

  private Requesters(RequestersContext context, NetworkMembers members, Ticks ticks) {
    this.ticks = ticks;
    this.context = context;
    this.host = context.host();
    this.members = members;
    this.store = context.store();
    this.claims = new KeyClaims(context);
    this.directory =
        new ReplicaDirectory(
            context.self(), context.config().readerSecrets(), store, context.clock());
    this.receiver = new HandOverReceiver(context);
    this.sender = new HandOverSender(context, claims);
  }

  /**
   * Serves the other requesters, and greets each one that connects.
   *
   * @throws JournalException if the store cannot be read
   */
  public static Requesters start(
      Host host,
      RequestersConfig config,
      Local local,
      HandOverStore store,
      NetworkMembers members,
      PeerNames names) {
    InstantSource clock = InstantSource.system();
    Ticks ticks = new Ticks();
    Contacts contacts = new Contacts(host.peerId(), members, store, clock.instant(), ticks::wake);
    HandOverChains chains = new HandOverChains(host.peerId(), members, store);
    Requesters started =
        new Requesters(
            new RequestersContext(host, config, local, store, names, contacts, chains, clock),
            members,
            ticks);
    host.register(started.claims.binding());
    host.register(
        new ProtocolBinding(Topics.REQUESTERS_PROTOCOL, STREAMS_PER_PEER, started::serve));
    host.addListener(
        new PeerListener() {
          private final Set<PeerId> identified = new HashSet<>();

          // Until a new replica is greeted, lists lack its jobs without saying so.
          @Override
          public void peerIdentified(PeerId peer, Set<String> protocols) {
            if (protocols.contains(Topics.REQUESTERS_PROTOCOL) && identified.add(peer)) {
              started.ticks.wake();
            }
          }

          @Override
          public void peerDisconnected(PeerId peer) {
            identified.remove(peer);
            contacts.disconnected(peer);
          }
        });
    Thread.ofPlatform().daemon().name("grapevine-requesters").start(started::run);
    return started;
  }

  private void run() {
    try {
      for (ticks.await(); !isClosed; ticks.await()) {
        try {
          if (!greetAll(false).isEmpty() || mayBeUnsettled) {
            ticks.noteBusy();
          }
          directory.maintain(host::isConnected, this::isMember);
          settle();
        } catch (JournalException unreachable) {
          ticks.noteBusy();
          LOG.debug("The store is not available for other requesters", unreachable);
        }
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  /** Without a list of members, no peer can be removed. */
  private boolean isMember(PeerId peer) {
    return members.administrators().isEmpty() || members.members().contains(peer);
  }

  // Greetings

  private List<CompletableFuture<Boolean>> greetAll(boolean again) {
    List<CompletableFuture<Boolean>> greetings = new ArrayList<>();
    for (Contact other : context.contacts().all()) {
      if (!host.isConnected(other.peer)) {
        continue;
      }
      other.lastConnected = context.clock().instant();
      Set<String> protocols = host.peerStore().protocols(other.peer);
      if (!protocols.contains(Topics.REQUESTERS_PROTOCOL)) {
        // A peer without the protocol is no requester, such as a worker in another language. But
        // one
        // that has greeted before may be restarting, and an empty set means that Identify is not
        // done.
        other.isRequester &= other.isKnown || protocols.isEmpty();
      } else if (again || !other.isGreeted) {
        other.isGreeted = true;
        greetings.add(Calls.async(() -> greet(other)));
      }
    }
    return greetings;
  }

  private boolean greet(Contact other) {
    try {
      RequesterHello.Builder hello = hello(other.peer);
      if (!other.sharesStore && (other.isRequester || !other.isKnown)) {
        hello.addAllKeys(claims.latest());
      }
      heard(
          other.peer,
          Calls.call(host, other.peer, RequesterCall.newBuilder().setHello(hello).build())
              .getHello());
      return true;
    } catch (IOException | JournalException failed) {
      LOG.debug("Peer {} was not greeted", other.peer, failed);
      other.isGreeted = false;
      return false;
    }
  }

  private RequesterHello.Builder hello(PeerId to) {
    boolean isRequester = context.local().isRequester();
    return RequesterHello.newBuilder()
        .setRequester(isRequester)
        .addAllKeyProofs(isRequester ? directory.proofsFor(to) : List.of())
        .setHandedOver(hasHandedOver)
        .addAllReplicaProofs(proofs(context.self(), to))
        .addAllSuccessors(context.chains().signed());
  }

  private List<ByteString> proofs(PeerId from, PeerId to) {
    return context.config().replicaSecrets().stream()
        .limit(PROOFS_MAX)
        .map(secret -> KeySecret.hmac(secret, "grapevine-replica " + from + " " + to))
        .map(proof -> ByteString.copyFrom(proof.toBytes()))
        .toList();
  }

  private void heard(PeerId peer, RequesterHello hello) throws MalformedException {
    WireFields.require(
        hello.getKeysCount() <= KeyClaims.LATEST_MAX
            && hello.getKeyProofsCount() <= ReplicaDirectory.KEYS_MAX
            && hello.getReplicaProofsCount() <= PROOFS_MAX,
        "a hello has too many keys or proofs");
    for (SealedKey key : hello.getKeysList()) {
      claims.remember(peer, RequesterCodec.decode(key));
    }
    context.chains().learn(hello.getSuccessorsList());
    Contact other = context.contacts().of(peer);
    other.isRequester = hello.getRequester();
    other.isReplica =
        proofs(peer, context.self()).stream()
            .anyMatch(
                wanted ->
                    hello.getReplicaProofsList().stream()
                        .anyMatch(
                            given ->
                                MessageDigest.isEqual(wanted.toByteArray(), given.toByteArray())));
    other.sharesStore = store.sharers().contains(peer);
    directory.greeted(peer, hello.getKeyProofsList(), hello.getHandedOver());
    other.isKnown = true;
    other.isSilent = false;
  }

  private void serve(Stream stream) throws IOException {
    PeerId peer = stream.remotePeer();
    RequesterCall call = Calls.read(stream, RequesterCall.parser(), Calls.FRAME_MAX);
    RequesterAnswer.Builder answer = RequesterAnswer.newBuilder();
    try {
      switch (call.getCallCase()) {
        case HELLO -> {
          heard(peer, call.getHello());
          if (call.getHello().getHandedOver()) {
            directory.save(); // This peer may be the next one to stop.
          }
          answer.setHello(hello(peer));
        }
        case TRANSFER -> {
          try {
            answer.setRefusal(
                receiver.receive(RequesterCodec.transferId(call.getTransfer()), stream));
          } catch (FilesArrivingException arriving) {
            answer.setRefusal("It is still fetching their files.").setFilesArriving(true);
          }
        }
        case VERDICT_OF ->
            answer.setRefusal(
                receiver.settle(peer, RequesterCodec.transferId(call.getVerdictOf())));
        case LEAVE -> answer.setRefusal(remove(peer));
        case CALL_NOT_SET -> throw new MalformedException("a call of a requester is unknown");
      }
    } catch (JournalException unreachable) {
      throw new IOException("the store is not available", unreachable);
    }
    Calls.write(stream, answer.build());
    stream.closeWrite();
  }

  private String remove(PeerId peer) {
    try {
      members.remove(peer);
      return "";
    } catch (MembershipException refused) {
      return String.valueOf(refused.getMessage());
    }
  }

  // Keys

  @Override
  public Submission submit(
      JobRequest request, JobId id, Function<JobJournal.Key, Submission> admission) {
    return claims.submit(request, id, admission);
  }

  // Lists

  @Override
  public List<Replica> replicas(List<Digest> keys) {
    return directory.withAnyOf(keys).stream()
        .map(
            peer ->
                new Replica(peer, host.isConnected(peer), context.contacts().of(peer).sharesStore))
        .toList();
  }

  @Override
  public String databaseId() {
    List<PeerId> users = new ArrayList<>(store.sharers());
    users.add(context.self());
    return Collections.min(users).toString();
  }

  // Hand-overs

  @Override
  public List<PeerId> successors(JobId job) {
    return context.chains().ofJob(job, job);
  }

  /** Asks for the verdicts that a crash or a lost connection has left open. */
  private void settle() {
    if (mayBeUnsettled && sending.tryLock()) {
      try {
        List<Transfer> open = store.unsettled();
        mayBeUnsettled = !open.isEmpty();
        for (Transfer transfer : open) {
          if (host.isConnected(transfer.successor())) {
            var _ = sender.settle(transfer);
          }
        }
      } catch (HandOverException lost) {
        LOG.debug("A verdict is still open", lost);
      } finally {
        sending.unlock();
      }
    }
  }

  @Override
  public void handOverToReplica() {
    if (context.config().replicaSecrets().isEmpty()) {
      return;
    }
    Instant begin = context.clock().instant();
    try {
      receiver.awaitTransfer();
      Calls.await(greetAll(false), Ticks.INTERVAL);
      if (isStoreShared()) {
        return;
      }
      List<PeerId> replicas = candidates(other -> other.isReplica);
      if (replicas.isEmpty()
          && store.unfinished().isEmpty()
          && store.withPendingCallbacks().isEmpty()) {
        return;
      }
      PeerId successor = handOverAll(replicas, begin.plus(STOP_LIMIT));
      sender.copy(store.withPendingCallbacks(), successor, begin.plus(STOP_LIMIT));
      Instant since = context.clock().instant().minus(FINISHED_AGE);
      try {
        sender.copy(store.finished(since, KeyClaims.LATEST_MAX), successor, begin.plus(COPY_LIMIT));
      } catch (HandOverException cut) {
        LOG.info("Not all finished jobs were copied to a replica. {}", cut.getMessage());
      }
      announceHandOver();
    } catch (HandOverException | JournalException failed) {
      LOG.warn(
          "Jobs and callbacks that are left here continue when this peer is back. {}",
          failed.getMessage());
    }
  }

  /** Tells the replicas that they need not wait long for this peer if it does not come back. */
  private void announceHandOver() {
    hasHandedOver = store.unsettled().isEmpty();
    Calls.await(
        directory.withAnyOf(context.config().readerSecrets()).stream()
            .filter(host::isConnected)
            .map(peer -> Calls.async(() -> greet(context.contacts().of(peer))))
            .toList(),
        Calls.LIMIT);
  }

  /**
   * Whether other peers use this database. They take its jobs over when this peer ends its lease.
   */
  private boolean isStoreShared() {
    return context.contacts().all().stream().anyMatch(other -> other.sharesStore);
  }

  /**
   * The possible successors, sorted by name: the first pods of a StatefulSet are scaled away last.
   */
  private List<PeerId> candidates(Predicate<Contact> wanted) {
    return context.contacts().all().stream()
        .filter(other -> other.isKnown && other.isRequester && wanted.test(other))
        .map(other -> other.peer)
        .filter(peer -> host.isConnected(peer) && context.config().mayReceiveJobs().test(peer))
        .sorted(
            Comparator.comparingInt((PeerId peer) -> context.names().label(peer).length())
                .thenComparing(context.names()::label))
        .toList();
  }

  /** Tries one successor after another, and returns the one that took the last jobs. */
  private PeerId handOverAll(List<PeerId> successors, Instant end) throws HandOverException {
    HandOverException last =
        new HandOverException("No machine that may accept them is on. Start one.");
    for (PeerId successor : successors) {
      try {
        handOver(successor, null, end);
        return successor;
      } catch (HandOverException failed) {
        last = failed;
      }
    }
    throw last;
  }

  /** The others learn of the successor first, so that they find each job at any moment. */
  private void handOver(PeerId successor, @Nullable JobId only, Instant end)
      throws HandOverException {
    sending.lock();
    try {
      context.chains().add(List.of(RequesterCodec.sign(host.keyPair(), successor, only)));
      if (!greet(context.contacts().of(successor))) {
        throw new HandOverException(
            "%s does not answer. Start it, or use another machine."
                .formatted(context.names().label(successor)));
      }
      Calls.await(greetAll(true), Ticks.INTERVAL);
      List<SizedJob> jobs =
          store.unfinished().stream().filter(job -> only == null || job.id().equals(only)).toList();
      if (only != null && jobs.isEmpty()) {
        throw new HandOverException(
            "The job is over, or not one that this peer has stored. It stays where it is.");
      }
      mayBeUnsettled = true;
      ticks.wake();
      sender.handOver(jobs, successor, end);
    } finally {
      sending.unlock();
    }
  }

  @Override
  public void handOver(JobId job, PeerId successor) throws HandOverException {
    if (isStoreShared()) {
      throw new HandOverException(
          "This peer shares its database. The other peers there continue its jobs when it stops.");
    }
    if (successor.equals(context.self())
        || !members.members().contains(successor)
        || !context.config().mayReceiveJobs().test(successor)) {
      throw new HandOverException(
          "That machine may not have the jobs of this peer. Name another member.");
    }
    handOver(successor, job, context.clock().instant().plus(COMMAND_LIMIT));
  }

  @Override
  public int leave() throws HandOverException, InterruptedException {
    PeerId administrator = administrator();
    requireNoFilesAwaited();
    Calls.await(greetAll(true), Calls.LIMIT);
    List<PeerId> successors =
        candidates(other -> other.isReplica || members.administrators().contains(other.peer));
    if (successors.isEmpty() && !store.unfinished().isEmpty() && !isStoreShared()) {
      throw new HandOverException(
          "This machine has unfinished jobs, and no administrator that accepts jobs is on. Start"
              + " one, or cancel the jobs.");
    }
    context.local().drain();
    receiver.awaitTransfer();
    int jobs = isStoreShared() ? 0 : store.unfinished().size();
    try {
      // Such a job may have come just before the drain.
      requireNoFilesAwaited();
      if (jobs > 0) {
        var _ = handOverAll(successors, context.clock().instant().plus(COMMAND_LIMIT));
      }
      if (!store.unsettled().isEmpty()) {
        throw new HandOverException("Some jobs are still on their way to a machine that is off.");
      }
      askForRemoval(administrator);
      return jobs;
    } catch (HandOverException failed) {
      throw new HandOverException(
          failed.getMessage()
              + " This peer accepts no jobs any more: run leave again, or restart it to stay.");
    }
  }

  private void requireNoFilesAwaited() throws HandOverException {
    List<JobId> jobs =
        store.unfinished().stream().map(SizedJob::id).filter(context.local()::hasFiles).toList();
    if (!jobs.isEmpty()) {
      throw new HandOverException(
          ("The files of unfinished jobs (%d, such as %s) could not reach this machine after it has"
                  + " left. Wait for these jobs or cancel them, and leave again.")
              .formatted(jobs.size(), jobs.getFirst()));
    }
  }

  /** An administrator that is on and can remove this peer. */
  private PeerId administrator() throws HandOverException {
    List<PeerId> all = members.administrators();
    if (all.isEmpty()) {
      throw new HandOverException(
          "This network has no list of members, so there is none to leave. Stop the peer; with"
              + " grapevine.jobs.hand-over a replica gets its jobs.");
    }
    List<PeerId> senior = all.stream().takeWhile(peer -> !peer.equals(context.self())).toList();
    if (senior.isEmpty()) {
      throw new HandOverException("The first machine cannot leave its network. Stop it instead.");
    }
    String names = senior.stream().map(context.names()::label).collect(Collectors.joining(" or "));
    return senior.stream()
        .filter(host::isConnected)
        .findFirst()
        .orElseThrow(
            () ->
                new HandOverException(
                    "No administrator that can remove this machine is on. Start %s, and leave again."
                        .formatted(names)));
  }

  private void askForRemoval(PeerId administrator) throws HandOverException {
    String name = context.names().label(administrator);
    try {
      RequesterAnswer answer =
          Calls.call(host, administrator, RequesterCall.newBuilder().setLeave(true).build());
      if (!answer.getRefusal().isEmpty()) {
        throw new HandOverException("%s refused: %s".formatted(name, Calls.refusal(answer)));
      }
    } catch (IOException lost) {
      // The removal itself ends the connection.
      if (members.members().contains(context.self())) {
        throw new HandOverException("%s did not answer.".formatted(name));
      }
    }
  }

  @Override
  public void close() {
    isClosed = true;
    ticks.wake();
  }
}
