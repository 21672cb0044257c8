package io.grapevine.run.sandbox;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.system.ContainerEngine;
import io.grapevine.run.system.Linux;
import io.grapevine.work.JobContext;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/**
 * The consent of this machine's owner: the peers that may run commands here, and the level of the
 * sandbox. It is kept in a file, and there is none at first. Safe for use by many threads.
 *
 * <p>The level is chosen when the owner lends, and is part of the consent. If it stops working,
 * commands are refused; they never run at a weaker level.
 */
public final class Lending {
  /** The work type of commands. */
  public static final WorkType TYPE = new WorkType("run");

  private static final Logger LOG = LoggerFactory.getLogger(Lending.class);

  /** Longer than a command needs to end after it has lost the consent. */
  private static final Duration STORE_LIMIT = Duration.ofSeconds(20);

  private final Path file;
  private final boolean isOpen;
  private final SandboxLevels levels;
  private final Supplier<Optional<ContainerEngine>> engines;
  private boolean isFixed;
  private volatile Terms terms = Terms.NONE;
  private volatile Optional<ContainerEngine> engine = Optional.empty();

  /** The level that the owner has agreed to; empty if only containers are lent. */
  private volatile Optional<SandboxLevel> agreed = Optional.empty();

  /** Why the agreed level did not work at the last trial. */
  private volatile Optional<String> fault = Optional.empty();

  /**
   * What is lent.
   *
   * @param to ids of peers, since names prove nothing
   * @param read absolute paths that commands may read, besides the programs of the machine
   * @param noSandbox whether the owner has asked for the level {@code none}
   */
  public record Terms(List<PeerId> to, List<Path> read, boolean noSandbox) {
    /** Nothing is lent. */
    public static final Terms NONE = new Terms(List.of(), List.of());

    /** Copies the lists, without repetitions. */
    public Terms {
      to = to.stream().distinct().toList();
      read = read.stream().map(Path::normalize).distinct().toList();
    }

    /** Terms with the best sandbox that works. */
    public Terms(List<PeerId> to, List<Path> read) {
      this(to, read, false);
    }

    /** Whether these terms only take something back from others. */
    private boolean narrows(Terms other) {
      return noSandbox == other.noSandbox
          && other.to.containsAll(to)
          && other.read.containsAll(read)
          && to.size() + read.size() < other.to.size() + other.read.size();
    }
  }

  private record Stored(List<String> to, List<String> read, @Nullable SandboxLevel sandbox) {}

  /**
   * Reads the file, if there is one, and tries its level.
   *
   * @param isOpen whether clients need no key; a command could then use this peer
   * @throws IOException if the file is damaged
   */
  public Lending(Path file, boolean isOpen) throws IOException {
    this(file, isOpen, Linux.IS_HERE && Linux.user() == 0, ContainerEngine::find);
  }

  public Lending(
      Path file, boolean isOpen, boolean isRoot, Supplier<Optional<ContainerEngine>> engines)
      throws IOException {
    this(file, isOpen, SandboxLevels.ofThisMachine(isRoot), engines);
  }

  public Lending(
      Path file, boolean isOpen, SandboxLevels levels, Supplier<Optional<ContainerEngine>> engines)
      throws IOException {
    this.engines = engines;
    this.file = file;
    this.isOpen = isOpen;
    this.levels = levels;
    if (Files.exists(file) && !isOpen) {
      load();
      engine = engines.get();
      retrySandbox();
    }
  }

  private void load() throws IOException {
    try {
      Stored stored = JsonMapper.shared().readValue(Files.readAllBytes(file), Stored.class);
      List<PeerId> to = stored.to().stream().map(id -> PeerId.ofText(id).orElseThrow()).toList();
      List<Path> read = stored.read().stream().map(Path::of).toList();
      agreed = Optional.ofNullable(stored.sandbox());
      terms = new Terms(to, read, stored.sandbox() == SandboxLevel.NONE);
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
    Optional<SandboxLevel> level = levels.best();
    Optional<String> refusal = refusal(level);
    if (refusal.isEmpty()) {
      adopt(new Terms(to, List.of()), level);
      isFixed = true;
    }
    return refusal;
  }

  /**
   * Replaces the terms. Commands of peers that are no longer named end. Terms that only take
   * something back keep the level. Others get the best sandbox, which must not be weaker than the
   * one so far.
   *
   * @return why this machine cannot be lent, and what to do; empty if the terms are in force
   */
  public synchronized Optional<String> set(Terms wanted) throws IOException {
    if (isFixed) {
      return Optional.of(
          "The setting grapevine.run.lend-to says who may run commands here. Change it, and restart"
              + " the peer.");
    }
    if (wanted.to().isEmpty() || wanted.narrows(terms)) {
      try {
        takeBack(wanted);
        return Optional.empty();
      } catch (IOException unwritable) {
        return Optional.of(
            "That is taken back, but only until the peer stops, because %s cannot be changed. Delete that file."
                .formatted(file));
      }
    }
    Optional<SandboxLevel> level =
        wanted.noSandbox() ? Optional.of(SandboxLevel.NONE) : levels.best();
    Optional<String> refusal =
        refusal(level).or(() -> wanted.noSandbox() ? Optional.empty() : weakening(level));
    if (refusal.isEmpty()) {
      store(wanted, level);
      adopt(wanted, level);
    }
    return refusal;
  }

  /** Sets the terms last, so that no new peer gets the former level. */
  private void adopt(Terms wanted, Optional<SandboxLevel> level) {
    terms = new Terms(terms.to().stream().filter(wanted.to()::contains).toList(), terms.read());
    agreed = level;
    fault = Optional.empty();
    terms = wanted;
  }

  /** Takes effect in memory first, since a command may keep the file from being changed. */
  private void takeBack(Terms rest) throws IOException {
    terms = rest.to().isEmpty() ? Terms.NONE : rest;
    if (terms.to().isEmpty()) {
      agreed = Optional.empty();
      fault = Optional.empty();
    }
    if (!isFixed) {
      store(terms, agreed);
    }
  }

  /**
   * Lends to further peers without the owner at hand.
   *
   * @param withoutSandbox whether the owner has agreed beforehand that these peers need no sandbox.
   *     Other borrowers never lose theirs by it
   * @return why that is not possible, and what to do; empty if they may run commands now
   */
  public synchronized Optional<String> extend(Collection<PeerId> peers, boolean withoutSandbox)
      throws IOException {
    if (terms.noSandbox() && !withoutSandbox) {
      return Optional.of(
          "This machine is lent without a sandbox. To let them in as well: grapevine lend"
              + " --no-sandbox --to NAME");
    }
    List<PeerId> to = Stream.concat(terms.to().stream(), peers.stream()).toList();
    boolean noSandbox = withoutSandbox && (terms.noSandbox() || terms.to().isEmpty());
    return set(new Terms(to, terms.read(), noSandbox));
  }

  /**
   * Stops lending to some peers, even if the settings name them. Their commands end.
   *
   * @throws IOException if that cannot be stored; it holds until the peer stops nevertheless
   */
  public synchronized void revoke(Predicate<PeerId> ends) throws IOException {
    if (terms.to().stream().anyMatch(ends)) {
      List<PeerId> rest = terms.to().stream().filter(ends.negate()).toList();
      takeBack(new Terms(rest, terms.read(), terms.noSandbox()));
    }
  }

  /**
   * At the level {@code restricted}, a command can take the permissions from the directory, again
   * and again. So they are restored for each try, until the command has lost the race or has ended.
   */
  private void store(Terms kept, Optional<SandboxLevel> level) throws IOException {
    Stored stored = new Stored(texts(kept.to()), texts(kept.read()), level.orElse(null));
    long deadline = System.nanoTime() + STORE_LIMIT.toNanos();
    while (true) {
      try {
        if (kept.to().isEmpty()) {
          Files.deleteIfExists(file);
        } else {
          SecretFile.replace(file, JsonMapper.shared().writeValueAsBytes(stored));
        }
        return;
      } catch (AccessDeniedException locked) {
        if (System.nanoTime() - deadline > 0) {
          throw locked;
        }
        LockSupport.parkNanos(20_000_000);
        unlockDirectory();
      }
    }
  }

  /** Gives the peer back the permissions for its directory, if a command has taken them. */
  public void unlockDirectory() {
    File directory = file.toAbsolutePath().resolveSibling("").toFile();
    if (!directory.canRead() || !directory.canWrite() || !directory.canExecute()) {
      boolean _ =
          directory.setReadable(true)
              && directory.setWritable(true)
              && directory.setExecutable(true);
    }
  }

  private static List<String> texts(List<?> values) {
    return values.stream().map(String::valueOf).toList();
  }

  private Optional<String> refusal(Optional<SandboxLevel> level) {
    if (isOpen) {
      return Optional.of(
          "This peer's API is open to everyone, so a borrower's command could control it. Remove"
              + " grapevine.access.open.");
    }
    engine = engines.get();
    if (level.isEmpty()) {
      return engine.isPresent() ? Optional.empty() : Optional.of(text(levels.absent()));
    }
    return level
        .filter(SandboxLevel.NONE::equals)
        .flatMap(levels::fault)
        .map(why -> "No command can start here: " + why + ".");
  }

  /** Refuses a sandbox that is weaker than the agreed one, or missing. */
  private Optional<String> weakening(Optional<SandboxLevel> best) {
    if (agreed.isEmpty() || best.filter(level -> level.compareTo(agreed.get()) <= 0).isPresent()) {
      return Optional.empty();
    }
    if (terms.noSandbox()) {
      return Optional.of(text(levels.absent()));
    }
    retrySandbox();
    return Optional.of(text(levels.broken(agreed.get(), fault.orElse("it failed a moment ago"))));
  }

  private static String text(SandboxStatus status) {
    return status.summary() + (status.advice() == null ? "" : " " + status.advice());
  }

  /** Tries the levels now, and tells how commands run, or would run if this machine were lent. */
  public synchronized SandboxStatus sandbox() {
    if (terms.to().isEmpty()) {
      return levels.best().map(levels::working).orElseGet(levels::absent);
    }
    retrySandbox();
    return agreed
        .map(
            level ->
                fault.map(why -> levels.broken(level, why)).orElseGet(() -> levels.working(level)))
        .orElseGet(levels::absent);
  }

  /** Tries the agreed level again. Commands are refused or accepted by the result. */
  public synchronized void retrySandbox() {
    Optional<String> before = fault;
    fault = agreed.flatMap(levels::fault);
    if (before.isEmpty() && fault.isPresent()) {
      LOG.warn("{}", text(levels.broken(agreed.orElseThrow(), fault.get())));
    }
  }

  /** The level at which commands start; empty if they run only in containers. */
  public Optional<SandboxLevel> level() {
    return isSandboxBroken() ? Optional.empty() : agreed;
  }

  /** Whether the agreed level failed at its last trial. */
  public boolean isSandboxBroken() {
    return fault.isPresent();
  }

  /** The finding of {@code doctor}; none for a peer that could never be lent. */
  public List<Finding> examine() {
    if (isOpen) {
      return List.of();
    }
    SandboxStatus status = sandbox();
    boolean isLent = !terms.to().isEmpty();
    if (status.level() != null) {
      String message =
          "%s at the level %s. %s"
              .formatted(
                  isLent ? "Commands run" : "This machine is not lent. Commands would run",
                  status.level(),
                  status.summary());
      String advice = status.advice();
      return List.of(
          advice == null
              ? Finding.ok("sandbox", message)
              : Finding.note("sandbox", message, advice));
    }
    // Root and macOS never have a sandbox, which is no fault that the owner could mend.
    Finding.Severity severity =
        isSandboxBroken()
            ? Finding.Severity.ERROR
            : !Linux.IS_HERE || Linux.user() == 0
                ? Finding.Severity.NOTE
                : Finding.Severity.WARNING;
    return List.of(new Finding(severity, "sandbox", status.summary(), status.advice()));
  }

  /** The program that runs containers; empty if none answered when lending began. */
  public Optional<String> containers() {
    return engine.map(ContainerEngine::program);
  }

  public Runner runner() {
    return levels.runner();
  }

  public Optional<ContainerEngine> engine() {
    return engine;
  }

  public boolean isLentTo(PeerId peer) {
    return terms.to().contains(peer);
  }

  /** Whether the machine is lent to the requester of a job, and the job names its client. */
  public boolean allows(JobContext job) {
    return isLentTo(job.requester()) && job.submitter().isPresent();
  }
}
