package io.grapevine.run.sandbox;

import io.grapevine.run.supervisor.Runner;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Chooses among the levels that work on this machine now, and explains the choice to its owner. */
public final class SandboxLevels {
  private static final String WITHOUT_SANDBOX =
      "To lend without a sandbox to machines that you fully trust, use grapevine lend"
          + " --no-sandbox.";

  private final Runner runner;
  private final Function<SandboxLevel, Optional<String>> faults;
  private final Supplier<Optional<String>> remedy;

  /**
   * @param faults as {@link SandboxProbe#fault}
   * @param remedy as {@link SandboxProbe#remedy}
   */
  public SandboxLevels(
      Runner runner,
      Function<SandboxLevel, Optional<String>> faults,
      Supplier<Optional<String>> remedy) {
    this.runner = runner;
    this.faults = faults;
    this.remedy = remedy;
  }

  /** Those of this machine. No sandbox holds root, who owns the files of the system. */
  public static SandboxLevels ofThisMachine(boolean isRoot) {
    SandboxProbe probe = new SandboxProbe(Runner.HERE, Path.of("/"));
    if (isRoot) {
      return new SandboxLevels(
          Runner.HERE,
          level ->
              level == SandboxLevel.NONE
                  ? probe.fault(level)
                  : Optional.of("this peer runs as root, and not as a normal user"),
          Optional::empty);
    }
    return new SandboxLevels(Runner.HERE, probe::fault, probe::remedy);
  }

  Runner runner() {
    return runner;
  }

  /** Why a level does not work; empty if it does. */
  public Optional<String> fault(SandboxLevel level) {
    return faults.apply(level);
  }

  /** The best sandbox that works. It is never {@link SandboxLevel#NONE}. */
  Optional<SandboxLevel> best() {
    return Stream.of(SandboxLevel.ISOLATED, SandboxLevel.RESTRICTED)
        .filter(level -> fault(level).isEmpty())
        .findFirst();
  }

  /** The status of a level that works. */
  SandboxStatus working(SandboxLevel level) {
    String advice =
        level == SandboxLevel.ISOLATED || runner != Runner.LINUX ? null : improvement(level);
    return new SandboxStatus(level, level.meaning(), advice);
  }

  /** The status of a level that the owner has agreed to, and that works no longer. */
  SandboxStatus broken(SandboxLevel level, String fault) {
    return new SandboxStatus(
        null,
        "The level %s has stopped working, so no command runs outside of a container: %s."
            .formatted(level, fault),
        "To accept a weaker level, run grapevine lend --off, and lend again."
            + remedy.get().map(command -> " To repair this one: " + command).orElse(""));
  }

  /** The status while only containers are lent, or could be. */
  SandboxStatus absent() {
    List<String> reasons =
        Stream.of(SandboxLevel.ISOLATED, SandboxLevel.RESTRICTED)
            .flatMap(level -> fault(level).stream())
            .toList();
    if (reasons.size() < 2) {
      return new SandboxStatus(
          null, "No sandbox worked when this machine was lent.", improvement(SandboxLevel.NONE));
    }
    return new SandboxStatus(
        null,
        "No sandbox works here: " + String.join("; ", new LinkedHashSet<>(reasons)) + ".",
        WITHOUT_SANDBOX + remedy.get().map(command -> " To get a sandbox: " + command).orElse(""));
  }

  private String improvement(SandboxLevel current) {
    Optional<SandboxLevel> better = best().filter(level -> level.compareTo(current) < 0);
    if (better.isPresent()) {
      return "To get the level %s, lend again: grapevine lend --to NAME".formatted(better.get());
    }
    return remedy
        .get()
        .map(command -> "To get the level isolated, run this and lend again: " + command)
        .orElseGet(
            () ->
                "The level isolated does not work here: %s."
                    .formatted(fault(SandboxLevel.ISOLATED).orElse("it failed a moment ago")));
  }
}
