package io.grapevine.network.requesters;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.KeyClaim;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Digest;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.Topics;
import io.grapevine.network.requesters.Contacts.Contact;
import io.grapevine.network.wire.KeyAnswer;
import io.grapevine.network.wire.KeyCall;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.network.wire.SealedKey;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps idempotency keys unique among the requesters, without a leader or a shared database. A
 * client whose {@code POST} timed out repeats it with the same {@code Idempotency-Key}, and a load
 * balancer may send the repetition to another peer. Both requests must lead to one job.
 *
 * <p>A peer first notes its claim as {@code pending}, and only then asks all other requesters what
 * they have for this key. As with the flags of Dekker's algorithm, this order ensures that of two
 * peers that race, at least one sees the claim of the other. The lower job id wins. Suppose that A
 * and B get the same request at once, and draw the ids 5 and 7. B sees A's claim, withdraws its
 * own, and starts again after a pause. A asks until B's claim is gone, and stores job 5. B's next
 * round finds that stored job, and B answers its client with it.
 *
 * <p>A peer that is off cannot be asked. So every peer remembers the claims that it was shown, and
 * these count in place of the absent peer's answer. That is not certain, since a peer may have
 * accepted the key while the two were apart. By default availability wins: the job is accepted,
 * with a warning that names the peers that were not asked. A strict request is refused instead.
 *
 * <p>Claims are HMACs under the client's own key ({@link KeySecret}), so other members learn
 * nothing from them and cannot forge them. Safe for use by many threads; {@link #submit} blocks.
 */
final class KeyClaims {
  private static final Logger LOG = LoggerFactory.getLogger(KeyClaims.class);

  /** Most claims that a peer sends to another one that may have missed them. */
  static final int LATEST_MAX = 10_000;

  private static final int REMEMBERED_MAX = 50_000;
  private static final int CALL_BYTES_MAX = 128;
  private static final int ANSWER_BYTES_MAX = 2_048;
  private static final int STREAMS_PER_PEER = 256;

  /**
   * Requests with a key wait until this time after the start, so that the peer can find the others.
   */
  private static final Duration START_UP = Duration.ofSeconds(5);

  /** After this time, a peer that has never met another one is taken to be alone. */
  private static final Duration SEARCH = Duration.ofMinutes(1);

  /** Longest wait for an equal request that is being accepted. */
  private static final Duration RACE_LIMIT = Duration.ofSeconds(15);

  private static final Duration RACE_PAUSE = Duration.ofMillis(25);

  private final RequestersContext context;
  private final Instant start;

  /** Limits the claims in flight to well below the number of streams that another peer accepts. */
  private final Semaphore permits = new Semaphore(STREAMS_PER_PEER / 4, true);

  /** The claims of this peer that are not in the journal yet, by their tags. */
  private final Map<Digest, KeyClaim> pending = new ConcurrentHashMap<>();

  /** The claims of other peers, and those of the jobs that this one has handed over. */
  private final Map<Claimed, KeyClaim> remembered =
      Collections.synchronizedMap(new BoundedMap<>(REMEMBERED_MAX));

  private record Claimed(PeerId peer, Digest tag) {}

  private record Answer(List<KeyClaim> held, @Nullable KeyClaim pending) {}

  /**
   * What the requesters said of a key.
   *
   * @param earlier the claim of a job that has the key
   * @param rivals the jobs that other peers are about to accept with it
   * @param unchecked the names of the peers that did not answer
   */
  private record Round(Optional<KeyClaim> earlier, List<JobId> rivals, List<String> unchecked) {}

  KeyClaims(RequestersContext context) {
    this.context = context;
    this.start = context.clock().instant();
  }

  ProtocolBinding binding() {
    return new ProtocolBinding(Topics.KEYS_PROTOCOL, STREAMS_PER_PEER, this::serve);
  }

  private void serve(Stream stream) throws IOException {
    KeyCall call = Calls.read(stream, KeyCall.parser(), CALL_BYTES_MAX);
    KeyClaim claim = RequesterCodec.decode(call.getKey());
    KeyAnswer.Builder message = KeyAnswer.newBuilder();
    if (call.getReleased()) {
      remembered.remove(new Claimed(stream.remotePeer(), claim.tag()), claim);
    } else {
      remember(stream.remotePeer(), claim);
      // A claim moves from pending to stored. Reading in that order cannot miss one that moves now.
      Optional.ofNullable(pending.get(claim.tag()))
          .or(() -> context.store().unwrittenClaim(claim.tag()))
          .map(RequesterCodec::encode)
          .ifPresent(message::setPending);
      held(claim.tag()).stream().limit(16).map(RequesterCodec::encode).forEach(message::addHeld);
    }
    Calls.write(stream, message.build());
    stream.closeWrite();
  }

  private List<KeyClaim> held(Digest tag) {
    List<KeyClaim> held = new ArrayList<>(context.store().claims(tag));
    Optional.ofNullable(remembered.get(new Claimed(context.self(), tag))).ifPresent(held::addFirst);
    return held;
  }

  void remember(PeerId peer, KeyClaim claim) {
    remembered.put(new Claimed(peer, claim.tag()), claim);
  }

  /** The claims for a peer that may have missed them. */
  List<SealedKey> latest() {
    List<KeyClaim> unwritten = List.copyOf(pending.values());
    Instant since = context.clock().instant().minus(Contacts.MEMORY);
    List<KeyClaim> all =
        new ArrayList<>(context.store().latestClaims(since, LATEST_MAX - unwritten.size()));
    all.addAll(unwritten);
    return all.stream().map(RequesterCodec::encode).toList();
  }

  /** See {@link OtherRequesters#submit}. */
  Submission submit(JobRequest request, JobId id, Function<JobJournal.Key, Submission> admission) {
    JobJournal.Key key = request.key().orElseThrow();
    KeySecret secret = KeySecret.of(context.config().clientSecret().apply(request.client()), key);
    KeyClaim own = secret.claim(id);
    while (context.config().expectsPeers()
        && context.clock().instant().isBefore(start.plus(START_UP))) {
      pause();
    }
    permits.acquireUninterruptibly();
    try {
      Instant end = context.clock().instant().plus(RACE_LIMIT);
      do {
        if (pending.putIfAbsent(own.tag(), own) == null) {
          Optional<Submission> answer =
              claim(
                  own,
                  secret,
                  end,
                  request.isStrict(),
                  () -> admission.apply(new JobJournal.Key(key.value(), key.fingerprint(), own)));
          if (answer.isPresent()) {
            return answer.get();
          }
        }
        pause();
      } while (context.clock().instant().isBefore(end));
      return new Submission.NotAccepting(
          "Another request with this Idempotency-Key is being accepted. Retry.",
          Duration.ofSeconds(1));
    } catch (JournalException unreadable) {
      return new Submission.StorageUnavailable(unreadable.trouble(), Duration.ofSeconds(1));
    } finally {
      permits.release();
    }
  }

  /**
   * Runs one claim, and returns empty if it has yielded to a rival. The claim with the lowest job
   * id does not yield, but asks again until its rivals have.
   */
  private Optional<Submission> claim(
      KeyClaim own,
      KeySecret secret,
      Instant end,
      boolean isStrict,
      Supplier<Submission> admission) {
    boolean mayBeStored = false;
    try {
      Round round = ask(own, secret);
      while (round.earlier().isEmpty() && !round.rivals().isEmpty()) {
        if (Collections.min(round.rivals()).compareTo(own.job()) < 0
            || context.clock().instant().isAfter(end)) {
          return Optional.empty();
        }
        pause();
        round = ask(own, secret);
      }
      if (round.earlier().isPresent()) {
        return round.earlier().map(secret::answer);
      }
      if (isStrict && !round.unchecked().isEmpty()) {
        return Optional.of(new Submission.KeyUnchecked(round.unchecked(), null));
      }
      Submission answer = admission.get();
      mayBeStored =
          answer instanceof Submission.Accepted || answer instanceof Submission.StorageUnavailable;
      return Optional.of(
          answer instanceof Submission.Accepted(Job job) && !round.unchecked().isEmpty()
              ? new Submission.KeyUnchecked(round.unchecked(), job)
              : answer);
    } finally {
      pending.remove(own.tag());
      if (!mayBeStored) {
        var _ =
            callAll(
                requesters(),
                KeyCall.newBuilder().setKey(RequesterCodec.encode(own)).setReleased(true).build());
      }
    }
  }

  private Round ask(KeyClaim own, KeySecret secret) {
    List<Contact> requesters = requesters();
    Map<PeerId, Answer> answers =
        callAll(requesters, KeyCall.newBuilder().setKey(RequesterCodec.encode(own)).build());
    List<KeyClaim> earlier =
        new ArrayList<>(held(own.tag()).stream().filter(secret::hasMade).toList());
    List<KeyClaim> ofAbsent = new ArrayList<>();
    List<JobId> rivals = new ArrayList<>();
    List<String> unchecked = new ArrayList<>();
    for (Contact other : requesters) {
      // Any member can replay a claim that it has seen, so a claim counts only from a peer that may
      // have its job.
      Predicate<KeyClaim> isValid =
          claim ->
              secret.hasMade(claim)
                  && context.chains().mayHave(other.peer, claim.job(), claim.job());
      Answer answer = answers.get(other.peer);
      if (answer == null) {
        unchecked.add(context.names().label(other.peer));
        Optional.ofNullable(remembered.get(new Claimed(other.peer, own.tag())))
            .filter(isValid)
            .ifPresent(ofAbsent::add);
      } else {
        answer.held().stream().filter(isValid).forEach(earlier::add);
        Optional.ofNullable(answer.pending())
            .filter(isValid)
            .ifPresent(rival -> rivals.add(rival.job()));
      }
    }
    earlier.addAll(ofAbsent);
    if (requesters.isEmpty() && isSearching()) {
      unchecked.add("other machines");
    }
    return new Round(earlier.stream().findFirst(), rivals, unchecked);
  }

  private boolean isSearching() {
    return context.config().expectsPeers()
        && context.clock().instant().isBefore(start.plus(SEARCH))
        && context.contacts().all().isEmpty();
  }

  /** The members that may have keys which the own store lacks. */
  private List<Contact> requesters() {
    Instant oldest = context.clock().instant().minus(Contacts.MEMORY);
    Set<PeerId> announced = announced();
    return context.contacts().all().stream()
        .filter(other -> other.isRequester && !other.sharesStore)
        .filter(
            other ->
                other.lastConnected.isAfter(oldest)
                    || announced.contains(other.peer)
                    || context.host().isConnected(other.peer))
        .toList();
  }

  private Set<PeerId> announced() {
    return context.local().announced().stream()
        .map(known -> known.announcement().peer())
        .collect(Collectors.toSet());
  }

  /**
   * Calls the peers that are online. It does not wait for one that left its last call unanswered.
   */
  private Map<PeerId, Answer> callAll(List<Contact> peers, KeyCall call) {
    Set<PeerId> announced = announced();
    Map<PeerId, Answer> answers = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> awaited = new ArrayList<>();
    for (Contact other : peers) {
      boolean isAwaited = !other.isSilent;
      if (context.host().isConnected(other.peer) || (isAwaited && announced.contains(other.peer))) {
        var answered =
            Calls.async(() -> call(other, call))
                .thenAccept(answer -> answer.ifPresent(one -> answers.put(other.peer, one)));
        if (isAwaited) {
          awaited.add(answered);
        }
      }
    }
    Calls.await(awaited, Calls.LIMIT);
    return Map.copyOf(answers);
  }

  private Optional<Answer> call(Contact other, KeyCall call) {
    try (Stream stream =
        context.host().open(other.peer, List.of(Topics.KEYS_PROTOCOL), Calls.LIMIT)) {
      Calls.write(stream, call);
      KeyAnswer answer = Calls.read(stream, KeyAnswer.parser(), ANSWER_BYTES_MAX);
      List<KeyClaim> held = new ArrayList<>();
      for (SealedKey key : answer.getHeldList()) {
        held.add(RequesterCodec.decode(key));
      }
      other.isSilent = false;
      return Optional.of(
          new Answer(
              held, answer.hasPending() ? RequesterCodec.decode(answer.getPending()) : null));
    } catch (IOException failed) {
      LOG.debug("Peer {} did not answer for a key", other.peer, failed);
      other.isSilent = true;
      context.contacts().greetAgain(other);
      return Optional.empty();
    }
  }

  private static void pause() {
    LockSupport.parkNanos(RACE_PAUSE.toNanos());
  }
}
