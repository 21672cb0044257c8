package io.grapevine.run.worker;

import io.grapevine.job.Client;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.work.JobContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import tools.jackson.databind.json.JsonMapper;

/**
 * The consent of this machine's owner: the peers that may run commands here. It is kept in a file,
 * and there is none at first. Safe for use by many threads.
 */
public final class Lending {
  /** The work type of commands. */
  public static final WorkType TYPE = new WorkType("run");

  private final Path file;
  private final boolean isOpen;
  private final boolean isRoot;
  private final Supplier<Optional<ContainerEngine>> engines;
  private boolean isFixed;
  private volatile Terms terms = Terms.NONE;
  private volatile Optional<ContainerEngine> engine = Optional.empty();

  /**
   * What is lent.
   *
   * @param to ids of peers, since names prove nothing
   * @param read absolute paths that commands may read, besides the programs of the machine
   */
  public record Terms(List<PeerId> to, List<Path> read) {
    /** Nothing is lent. */
    public static final Terms NONE = new Terms(List.of(), List.of());

    /** Copies the lists, without repetitions. */
    public Terms {
      to = to.stream().distinct().toList();
      read = read.stream().map(Path::normalize).distinct().toList();
    }
  }

  /** How well the kernel keeps a command outside of a container from the user's other things. */
  public enum Protection {
    /** Files, processes and Unix sockets are closed. */
    FULL,
    /** Files are closed. Unix sockets are open, such as those of the session bus and of Docker. */
    PARTIAL,
    /** There is no sandbox, so no command runs outside of a container. */
    NONE
  }

  private record Stored(List<String> to, List<String> read) {}

  /**
   * Reads the file, if there is one.
   *
   * @param isOpen whether clients need no key; a command could then use this peer
   * @throws IOException if the file is damaged
   */
  public Lending(Path file, boolean isOpen) throws IOException {
    this(file, isOpen, Linux.IS_HERE && Linux.user() == 0, ContainerEngine::find);
  }

  Lending(Path file, boolean isOpen, boolean isRoot, Supplier<Optional<ContainerEngine>> engines)
      throws IOException {
    this.engines = engines;
    this.file = file;
    this.isOpen = isOpen;
    this.isRoot = isRoot;
    if (Files.exists(file) && !isOpen && Linux.IS_HERE) {
      terms = read(file);
      engine = engines.get();
    }
  }

  private static Terms read(Path file) throws IOException {
    try {
      Stored stored = JsonMapper.shared().readValue(Files.readAllBytes(file), Stored.class);
      List<PeerId> to = stored.to().stream().map(id -> PeerId.ofText(id).orElseThrow()).toList();
      return new Terms(to, stored.read().stream().map(Path::of).toList());
    } catch (IOException | RuntimeException damaged) {
      throw new IOException(
          file + " is damaged. Delete it, and run grapevine lend again.", damaged);
    }
  }

  /** The terms in force. */
  public Terms terms() {
    return terms;
  }

  /**
   * Lends to the peers that the settings name, instead of those in the file. Later calls of {@link
   * #set} are refused, since the next start would undo them.
   *
   * @return why this machine cannot be lent, and what to do; empty if the terms are in force
   */
  public synchronized Optional<String> fix(List<PeerId> to) {
    Optional<String> refusal = refusal();
    if (refusal.isEmpty()) {
      terms = new Terms(to, List.of());
      isFixed = true;
    }
    return refusal;
  }

  /**
   * Replaces the terms. Commands of peers that are no longer named end.
   *
   * @return why this machine cannot be lent, and what to do; empty if the terms are in force
   */
  public synchronized Optional<String> set(Terms wanted) throws IOException {
    if (isFixed) {
      return Optional.of(
          "The setting grapevine.run.lend-to says who may run commands here. Change it, and restart"
              + " the peer.");
    }
    if (wanted.to().isEmpty()) {
      Files.deleteIfExists(file);
      terms = Terms.NONE;
      return Optional.empty();
    }
    Optional<String> refusal = refusal();
    if (refusal.isEmpty()) {
      store(wanted);
      terms = wanted;
    }
    return refusal;
  }

  /**
   * Lends to further peers without the owner at hand, and therefore only inside a sandbox.
   *
   * @return why that is not possible, and what to do; empty if they may run commands now
   */
  public synchronized Optional<String> extendInSandbox(Collection<PeerId> peers)
      throws IOException {
    return set(
        new Terms(Stream.concat(terms.to().stream(), peers.stream()).toList(), terms.read()));
  }

  /**
   * Stops lending to some peers, even if the settings name them. Their commands end.
   *
   * @throws IOException if that cannot be stored; it holds until the peer stops nevertheless
   */
  public synchronized void revoke(Predicate<PeerId> ends) throws IOException {
    if (terms.to().stream().anyMatch(ends)) {
      List<PeerId> rest = terms.to().stream().filter(ends.negate()).toList();
      terms = rest.isEmpty() ? Terms.NONE : new Terms(rest, terms.read());
      if (!isFixed) {
        store(terms);
      }
    }
  }

  private void store(Terms kept) throws IOException {
    if (kept.to().isEmpty()) {
      Files.deleteIfExists(file);
    } else {
      Stored stored = new Stored(texts(kept.to()), texts(kept.read()));
      SecretFile.replace(file, JsonMapper.shared().writeValueAsBytes(stored));
    }
  }

  private static List<String> texts(List<?> values) {
    return values.stream().map(String::valueOf).toList();
  }

  private Optional<String> refusal() {
    if (isOpen) {
      return Optional.of(
          "This peer needs no key, so a command could use it. Remove grapevine.access.open.");
    }
    if (!Linux.IS_HERE) {
      return Optional.of(
          "Only Linux on x86-64 or Arm can be lent. Start a peer in a virtual machine with Linux.");
    }
    engine = engines.get();
    return engine.isEmpty() && isContainersOnly() ? warning() : Optional.empty();
  }

  /** The sandbox for commands outside of containers. */
  public Protection sandbox() {
    if (isRoot || Sandbox.VERSION < Sandbox.USABLE) {
      return Protection.NONE;
    }
    return Sandbox.VERSION < Sandbox.COMPLETE ? Protection.PARTIAL : Protection.FULL;
  }

  /** Whether each command has to name an image. */
  public boolean isContainersOnly() {
    return sandbox() == Protection.NONE;
  }

  /** What the owner should know before lending; empty if the sandbox is complete. */
  public Optional<String> warning() {
    return switch (sandbox()) {
      case FULL -> Optional.empty();
      case PARTIAL ->
          Optional.of(
              "This kernel cannot close Unix sockets. Through the session bus or Docker, a command"
                  + " may act as you. To prevent that, run the peer as a user of its own.");
      case NONE ->
          Optional.of(
              isRoot
                  ? "This peer runs as root, so it lends only containers, with Docker or Podman."
                      + " For other commands, start it as a normal user."
                  : "This system has no sandbox, so it lends only containers, with Docker or"
                      + " Podman. Other commands need Linux 5.19 or later with Landlock.");
    };
  }

  /** The program that runs containers; empty if none answered when lending began. */
  public Optional<String> containers() {
    return engine.map(ContainerEngine::program);
  }

  Optional<ContainerEngine> engine() {
    return engine;
  }

  boolean isLentTo(PeerId peer) {
    return terms.to().contains(peer);
  }

  /** A job can be handed over, so each peer that had it needs the consent as well. */
  boolean allows(JobContext job) {
    return isLentTo(job.requester())
        && job.submitter()
            .map(Client::peers)
            .filter(all -> !all.isEmpty() && all.stream().allMatch(this::isLentTo))
            .isPresent();
  }
}
