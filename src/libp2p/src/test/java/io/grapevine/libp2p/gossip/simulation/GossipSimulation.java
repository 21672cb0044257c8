package io.grapevine.libp2p.gossip.simulation;

import java.time.Duration;
import java.util.Locale;

/**
 * Runs scenarios and prints their results. Run with {@code ./mvnw -q -Prun-main
 * -Dmain.class=io.grapevine.libp2p.gossip.simulation.GossipSimulation}; {@link Options} are given
 * as {@code -Dmain.args="peers=5000 scenarios=calm seed=1"}.
 */
public final class GossipSimulation {

  private static final long MEBIBYTE = 1024 * 1024;

  private GossipSimulation() {}

  /** Plays one scenario after the other. */
  public static void main(String... arguments) {
    Options options = Options.parse(arguments);
    for (NamedScenario scenario : options.scenarios()) {
      long began = System.nanoTime();
      System.out.printf(Locale.ROOT, "== %s%n", scenario.name().toLowerCase(Locale.ROOT));
      SimulationResult outcome = Simulation.play(scenario.scenario(options));
      outcome.lines().forEach(System.out::println);
      Duration took = Duration.ofNanos(System.nanoTime() - began);
      System.out.printf(
          Locale.ROOT, "took %d s, heap %d MiB%n%n", took.toSeconds(), heapBytes() / MEBIBYTE);
    }
  }

  /** What the virtual machine holds now, garbage included: an upper bound. */
  private static long heapBytes() {
    Runtime runtime = Runtime.getRuntime();
    return runtime.totalMemory() - runtime.freeMemory();
  }
}
