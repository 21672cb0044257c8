package io.grapevine.doctor;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.Finding;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether this peer reaches the others, and whether its clock agrees with theirs. It dials
 * peers from its directory and reads the date in their HTTP answers.
 */
public final class NetworkCheck implements Supplier<List<Finding>> {
  /** Most peers that are dialled. */
  static final int PEERS_MAX = 16;

  /** A larger difference of two clocks confuses people who compare times. */
  static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(10);

  private static final Duration LIMIT = Duration.ofSeconds(4);

  /** Each response has a date, also that for an unknown job. */
  private static final String TARGET = "/api/v1/jobs/00000000-0000-7000-8000-000000000000";

  /** Docker's own networks, among others (RFC 1918). */
  private static final Pattern CONTAINER_ADDRESS =
      Pattern.compile("/ip4/(172\\.(?:1[6-9]|2\\d|3[01])\\.\\d+\\.\\d+)/");

  private final CoordinationService service;
  private final PeerHttp peers;
  private final Supplier<Map<String, String>> unreached;
  private final BooleanSupplier isRemoved;
  private final InstantSource clock;

  /** The answer of a peer, with a failure or a clock difference, or neither if it has no clock. */
  private record Answer(PeerId peer, Optional<IOException> failure, Optional<Duration> ahead) {}

  /**
   * @param unreached dials configured addresses; those where no peer answers, and why
   * @param isRemoved whether an administrator removed this peer from the network
   */
  public NetworkCheck(
      CoordinationService service,
      PeerHttp peers,
      Supplier<Map<String, String>> unreached,
      BooleanSupplier isRemoved,
      InstantSource clock) {
    this.isRemoved = isRemoved;
    this.service = service;
    this.peers = peers;
    this.unreached = unreached;
    this.clock = clock;
  }

  @Override
  public List<Finding> get() {
    List<Finding> found = new ArrayList<>();
    Map<String, String> failed = unreached.get(); // may connect this peer
    if (isRemoved.getAsBoolean()) {
      return List.of(
          Finding.error(
              "network",
              "This machine was removed from its network.",
              "To bring it back, run `java -jar grapevine.jar invite` on an administrator, and here"
                  + " the command that it prints."));
    }
    boolean isAlone = service.network().connections().isEmpty();
    failed.forEach((address, why) -> found.add(bootstrap(address, why, isAlone)));
    List<Answer> answers = askAll();
    answers.forEach(
        answer -> answer.failure().ifPresent(why -> found.add(undialable(answer.peer(), why))));
    found.add(connections(service.network()));
    clock(answers).ifPresent(found::add);
    return found;
  }

  private List<Answer> askAll() {
    List<PeerId> others =
        service.workers().stream()
            .filter(known -> !known.self())
            .map(known -> known.announcement().peer())
            .collect(Collectors.toCollection(ArrayList::new));
    Collections.shuffle(others);
    List<Callable<Answer>> calls = new ArrayList<>();
    others.stream().limit(PEERS_MAX).forEach(peer -> calls.add(() -> ask(peer)));
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      return threads.invokeAll(calls).stream().map(Future::resultNow).toList();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }

  private Answer ask(PeerId peer) {
    try (PeerHttp.Response response = peers.call(peer, "HEAD", TARGET, Map.of(), LIMIT)) {
      return new Answer(peer, Optional.empty(), ahead(response.headers().get("Date")));
    } catch (IOException unreachable) {
      // A connected peer without an HTTP API is reachable too.
      return new Answer(
          peer, isConnected(peer) ? Optional.empty() : Optional.of(unreachable), Optional.empty());
    }
  }

  private boolean isConnected(PeerId peer) {
    return service.network().connections().stream()
        .anyMatch(connection -> connection.peerId().equals(peer));
  }

  /** How far the other peer's clock is ahead of this one's, to the second. */
  private Optional<Duration> ahead(@Nullable String date) {
    try {
      return Optional.ofNullable(date)
          .map(text -> ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME))
          .map(there -> Duration.between(clock.instant(), there.toInstant()));
    } catch (DateTimeException malformed) {
      return Optional.empty();
    }
  }

  /** Only a warning while other members are connected. */
  private static Finding bootstrap(String address, String why, boolean isAlone) {
    return new Finding(
        isAlone ? Finding.Severity.ERROR : Finding.Severity.WARNING,
        "bootstrap",
        "No peer of this network answers at %s: %s.".formatted(address, why),
        "Start the machine there. If it has moved, correct grapevine.network.bootstrap or join"
            + " again.");
  }

  private Finding undialable(PeerId peer, IOException why) {
    String name = service.names().label(peer);
    String reason = String.valueOf(why.getMessage());
    Matcher container = CONTAINER_ADDRESS.matcher(reason);
    String advice =
        container.find()
            ? ("%s is an address of a container network. On %s set grapevine.network.announce to"
                    + " the address of its host, such as /ip4/192.168.1.20/tcp/4001.")
                .formatted(container.group(1), name)
            : ("Open the port in the firewall of %s. If others see it at another address, set"
                    + " grapevine.network.announce there.")
                .formatted(name);
    return Finding.warning(
        "peer " + name,
        "This peer hears %s and cannot dial it: %s.".formatted(name, reason),
        advice);
  }

  private static Finding connections(NetworkSnapshot view) {
    long count =
        view.connections().stream().map(NetworkSnapshot.Connection::peerId).distinct().count();
    return count == 0
        ? Finding.warning(
            "network",
            "No other peer is connected.",
            "To add a machine, run `java -jar grapevine.jar invite` here, and there the command"
                + " that it prints. If the network has other machines, start one of them.")
        : Finding.ok("network", "This peer is connected with %s.".formatted(others(count)));
  }

  private static String others(long count) {
    return count == 1 ? "one other peer" : count + " other peers";
  }

  /** Compares with the median, so that one wrong clock elsewhere has no effect. */
  private static Optional<Finding> clock(List<Answer> answers) {
    List<Duration> ahead =
        answers.stream().flatMap(answer -> answer.ahead().stream()).sorted().toList();
    if (ahead.isEmpty()) {
      return Optional.empty();
    }
    Duration median = ahead.get(ahead.size() / 2);
    return Optional.of(
        median.abs().compareTo(CLOCK_TOLERANCE) <= 0
            ? Finding.ok("clock", "The clock agrees with %s.".formatted(others(ahead.size())))
            : Finding.warning(
                "clock",
                "The clock of this machine is %d s %s the clocks of the others."
                    .formatted(
                        median.abs().toSeconds(), median.isNegative() ? "ahead of" : "behind"),
                "Turn on time synchronisation (NTP) on this machine."));
  }
}
