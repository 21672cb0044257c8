package io.grapevine.scraper.pace;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.FrameServer;
import io.grapevine.network.NetworkObserver;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A rate limiter that workers share. For each subject, such as a web site, one worker is the
 * keeper: it hands out turns, which are start times for requests, and the others ask it. The keeper
 * is the worker with the lowest hash of subject and peer id (rendezvous hashing, Thaler and
 * Ravishankar 1998), so no election is needed. If it does not answer, the next one replaces it. The
 * rate can therefore be exceeded briefly when workers come and go, but an unresponsive peer never
 * stalls the work.
 */
final class PaceKeepers implements SharedRateLimit {
  private static final Logger LOG = LoggerFactory.getLogger(PaceKeepers.class);

  static final String PROTOCOL = "/grapevine/1/pace";

  /** Longest request or answer, in bytes. */
  private static final int MAX_FRAME = 64;

  private static final int STREAMS_PER_PEER = 64;
  private static final int REQUESTS_PER_SECOND = 10;
  private static final int MAX_SUBJECTS = 10_000;
  private static final Duration MAX_INTERVAL = Duration.ofMinutes(5);

  /** How many keepers are tried before this peer falls back to its local rate limiter. */
  private static final int MAX_ASKED = 2;

  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

  /**
   * A wait of more than this many intervals is implausible, and the keeper's answer is rejected.
   */
  private static final int MAX_TURNS = 200;

  /** Time for which a keeper that did not answer is not asked again. */
  private static final Duration SILENCE = Duration.ofMinutes(1);

  private final PeerId self;
  private final Swarm host;
  private final Supplier<List<KnownPeer>> workers;
  private final InstantSource clock = new MonotonicClock();
  private final Turns<Digest> turns = new Turns<>(MAX_SUBJECTS);

  /**
   * Caches turns that were too far ahead to reserve. The keeper is not asked again until they are
   * near.
   */
  private final Map<Digest, Instant> farTurns =
      Collections.synchronizedMap(new BoundedMap<>(MAX_SUBJECTS));

  /** When keepers failed to answer. */
  private final Map<PeerId, Instant> silent = new ConcurrentHashMap<>();

  /**
   * @param workers those that have announced themselves recently
   */
  PaceKeepers(PeerId self, Swarm host, Supplier<List<KnownPeer>> workers) {
    this.self = self;
    this.host = host;
    this.workers = workers;
  }

  /** Answers the requests of other workers. */
  ProtocolBinding binding(Predicate<PeerId> mayScrape, NetworkObserver observer) {
    return new ProtocolBinding(
        PROTOCOL,
        STREAMS_PER_PEER,
        new FrameServer(
            MAX_FRAME,
            REQUESTS_PER_SECOND,
            ANSWER_LIMIT,
            observer,
            (frame, sender) -> {
              if (!mayScrape.test(sender)) {
                throw new IOException("this worker was not invited to scrape");
              }
              return answer(frame);
            }));
  }

  TurnAnswer answer(byte[] frame) throws IOException {
    TurnRequest request = WireFields.parse(TurnRequest.parser(), frame);
    WireFields.require(
        request.getSubject().size() == Digest.SIZE_BYTES, "a subject is a digest of 32 bytes");
    WireFields.require(
        request.getIntervalMs() >= 0 && request.getIntervalMs() <= MAX_INTERVAL.toMillis(),
        "an interval is too long");
    Duration wait =
        turns.reserve(
            Digest.ofDigest(request.getSubject().toByteArray()),
            Duration.ofMillis(request.getIntervalMs()),
            MAX_WAIT,
            clock.instant());
    return TurnAnswer.newBuilder().setWaitMs(wait.toMillis()).build();
  }

  @Override
  public Duration reserve(WorkType type, String subject, Duration interval) {
    Digest digest = Digest.of((type.name() + " " + subject).getBytes(UTF_8));
    Instant now = clock.instant();
    Duration known = Duration.between(now, farTurns.getOrDefault(digest, now));
    if (known.compareTo(MAX_WAIT) > 0) {
      return known;
    }
    Duration wait = reserve(type, digest, interval);
    if (wait.compareTo(MAX_WAIT) > 0) {
      farTurns.put(digest, now.plus(wait));
    }
    return wait;
  }

  private Duration reserve(WorkType type, Digest digest, Duration interval) {
    Duration limited = interval.compareTo(MAX_INTERVAL) > 0 ? MAX_INTERVAL : interval;
    for (PeerId keeper : keepers(type, digest)) {
      if (keeper.equals(self)) {
        break;
      }
      try {
        return ask(keeper, digest, limited);
      } catch (IOException unreachable) {
        silent.put(keeper, clock.instant());
        LOG.debug("Peer {} did not answer for the pace", keeper, unreachable);
      }
    }
    return turns.reserve(digest, limited, MAX_WAIT, clock.instant());
  }

  private List<PeerId> keepers(WorkType type, Digest subject) {
    Instant recently = clock.instant().minus(SILENCE);
    silent.values().removeIf(recently::isAfter);
    return workers.get().stream()
        .filter(worker -> worker.announcement().workTypes().contains(type))
        .map(worker -> worker.announcement().peer())
        .filter(worker -> !silent.containsKey(worker))
        .sorted(Comparator.comparing(peer -> rank(subject, peer)))
        .limit(MAX_ASKED)
        .toList();
  }

  private static String rank(Digest subject, PeerId peer) {
    return Digest.of((subject.hex() + peer).getBytes(UTF_8)).hex();
  }

  private Duration ask(PeerId keeper, Digest subject, Duration interval) throws IOException {
    try (Stream stream = host.open(keeper, List.of(PROTOCOL), ANSWER_LIMIT)) {
      stream.readTimeout(ANSWER_LIMIT);
      WireFields.send(
          stream.output(),
          TurnRequest.newBuilder()
              .setSubject(ByteString.copyFrom(subject.toBytes()))
              .setIntervalMs(interval.toMillis()));
      TurnAnswer answer = WireFields.read(stream.input(), TurnAnswer.parser(), MAX_FRAME);
      WireFields.require(
          answer.getWaitMs() >= 0 && answer.getWaitMs() <= MAX_TURNS * interval.toMillis(),
          "the wait for a turn is too long");
      return Duration.ofMillis(answer.getWaitMs());
    }
  }
}
