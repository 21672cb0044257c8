package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.JobOptions;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The machines that may get the commands of this peer, with their files and variables. Any member
 * can say that it lends. So, as SSH trusts a host on first use, this peer trusts the machines that
 * lend on its first day of commands, and later only those that its owner names. Safe for use by
 * many threads.
 */
public final class Lenders {
  private static final Duration FIRST_USE = Duration.ofDays(1);

  private final Path file;
  private final InstantSource clock;
  private List<PeerId> trusted = new ArrayList<>();
  private Instant openUntil = Instant.MAX;

  /**
   * Reads the file, if there is one: the end of the first day, and a peer id on each further line.
   *
   * @throws IOException if it is damaged
   */
  public Lenders(Path file, InstantSource clock) throws IOException {
    this.file = file;
    this.clock = clock;
    if (Files.exists(file)) {
      try {
        List<String> lines = Files.readString(file).lines().toList();
        openUntil = Instant.parse(lines.stream().findFirst().orElse(""));
        for (String id : lines.subList(1, lines.size())) {
          trusted.add(PeerId.parse(id));
        }
      } catch (IOException | DateTimeParseException damaged) {
        throw new IOException(file + " is damaged. Delete it, and run grapevine trust.", damaged);
      }
    }
  }

  /** Whether each machine that lends is still trusted. */
  public synchronized boolean isOpen() {
    return clock.instant().isBefore(openUntil);
  }

  /** The machines that stay trusted after the first day. */
  public synchronized List<PeerId> trusted() {
    return List.copyOf(trusted);
  }

  /**
   * The only workers for a command that is submitted now; empty for all.
   *
   * @param lending the peers that announce commands
   */
  public synchronized Set<PeerId> workers(PeerId self, Collection<PeerId> lending)
      throws IOException {
    if (!isOpen()) {
      return Stream.concat(Stream.of(self), trusted.stream()).collect(Collectors.toSet());
    }
    if (!trusted.containsAll(lending)) {
      store(
          Stream.concat(trusted.stream(), lending.stream()),
          trusted.isEmpty() ? clock.instant().plus(FIRST_USE) : openUntil);
    }
    return Set.of();
  }

  /** Decides about a machine, which ends the first day. Commands that were accepted go on. */
  public synchronized void set(PeerId peer, boolean isTrusted) throws IOException {
    Stream<PeerId> all = Stream.concat(Stream.of(peer), trusted.stream());
    store(all.filter(one -> isTrusted || !one.equals(peer)), Instant.EPOCH);
  }

  private void store(Stream<PeerId> peers, Instant until) throws IOException {
    List<PeerId> all = peers.distinct().limit(JobOptions.WORKERS_MAX - 1).toList();
    String ids = all.stream().map(id -> id + "\n").collect(Collectors.joining());
    SecretFile.replace(file, (until + "\n" + ids).getBytes(US_ASCII));
    trusted = all;
    openUntil = until;
  }
}
