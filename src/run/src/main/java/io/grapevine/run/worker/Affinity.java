package io.grapevine.run.worker;

import io.grapevine.run.supervisor.Supervisor;
import io.grapevine.run.system.ContainerEngine;
import io.grapevine.run.system.InstalledPrograms;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/** Keeps the processes of one run on the CPUs that its booking allows. For one thread. */
final class Affinity implements AutoCloseable {
  /** The second pass finds the threads that began during the first with the old affinity. */
  private static final int PASSES = 2;

  private final Processors.Booking booking;

  /** Empty for a command that an earlier process of the peer has started. */
  private BitSet applied = new BitSet();

  private int passesLeft;

  Affinity(Processors processors) {
    this.booking = processors.new Booking();
  }

  /** As {@link Processors.Booking#book}. It comes before all other calls but {@link #close}. */
  void book(OptionalInt named, int sharers) {
    booking.book(named, sharers);
  }

  /** As {@link Processors.Booking#threads}. */
  OptionalInt threads() {
    return booking.threads();
  }

  /**
   * The options that confine a new container. A rootless engine gets none: it fails on them unless
   * systemd has delegated the cpuset controller, and its processes descend from the supervisor.
   */
  List<String> containerOptions(ContainerEngine engine) {
    BitSet wanted = booking.affinity();
    return engine.isRootless() || wanted.equals(booking.inheritedAffinity())
        ? List.of()
        : List.of(cpuset(wanted));
  }

  /** Confines the process of a supervisor before it starts the command. */
  void start(Supervisor supervisor, int process) {
    applied = booking.affinity();
    supervisor.setAffinity(process, applied);
  }

  /**
   * Follows a change of the bookings. Without one, it leaves alone what the command has set itself.
   *
   * @param engine the program that runs its container; empty if it has none
   */
  void update(Supervisor supervisor, String engine) {
    BitSet wanted = booking.affinity();
    if (!wanted.equals(applied)) {
      applied = wanted;
      passesLeft = PASSES;
    }
    if (passesLeft > 0) {
      passesLeft--;
      supervisor.setAffinity(wanted);
      if (!engine.isEmpty()) {
        Optional<String> _ =
            InstalledPrograms.ask(engine, "update", cpuset(wanted), supervisor.name);
      }
    }
  }

  private static String cpuset(BitSet cpus) {
    return cpus.stream()
        .mapToObj(Integer::toString)
        .collect(Collectors.joining(",", "--cpuset-cpus=", ""));
  }

  /** Gives the processors back. */
  @Override
  public void close() {
    booking.close();
  }
}
