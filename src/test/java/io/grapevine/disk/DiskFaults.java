package io.grapevine.disk;

import static org.awaitility.Awaitility.await;

import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import org.springframework.context.support.GenericApplicationContext;

/** A requester and a worker on faulty disks, and the trials that a workload goes through there. */
public final class DiskFaults implements AutoCloseable {
  /** The longest wait for anything that must happen. After it, something is stuck. */
  public static final Duration PATIENCE = Duration.ofMinutes(3);

  /** How long a fault lasts at most, unless the property {@code disk.outage} says otherwise. */
  private static final Duration OUTAGE = Duration.parse(System.getProperty("disk.outage", "PT1S"));

  private final long seed = Long.getLong("disk.seed", 1);
  private final Random random = new Random(seed);
  private final Machine requester;
  private final Machine worker;

  /** What a client does, and what it was promised. */
  public interface Workload {
    /** Called before each {@link #run}, while no fault is armed. */
    default void prepare() throws Exception {}

    /**
     * Does the work once, as a client that retries as the errors tell it to.
     *
     * @return a check that all acknowledged bytes are there, which is repeated after later faults
     */
    Check run(Trial trial) throws Exception;

    /** Ends the client's processes on a machine that has lost power. */
    default void kill(Machine machine) {}
  }

  /** Throws if a promise is broken. */
  public interface Check {
    void verify() throws Exception;
  }

  /**
   * One fault at one step.
   *
   * @param step of the victim's disk, from the beginning of the workload
   */
  public record Trial(Machine victim, Fault fault, int step) {
    /** Waits until the fault is over, and the victim is on. */
    public void awaitEnd() {
      await().atMost(PATIENCE).until(() -> victim.disk().struck().isEmpty() && victim.isOn());
    }
  }

  /**
   * Starts both machines in one private network.
   *
   * @param beans adds beans to a machine before each start
   */
  public DiskFaults(Path mounts, BiConsumer<Machine, GenericApplicationContext> beans)
      throws Exception {
    System.out.println("Replay with -Ddisk.seed=" + seed);
    requester = new Machine("laptop", "requester", mounts.resolve("laptop"), beans);
    worker = new Machine("box", "worker", mounts.resolve("box"), beans);
    Path first = requester.data().resolve("peer.key");
    Membership.found(KeyFile.loadOrCreate(first), MembershipFile.beside(first));
    requester.start(worker);
    Path second = worker.data().resolve("peer.key");
    JoinClient.join(
        requester.bean(NetworkMembers.class).invite(Rights.FULL),
        KeyFile.loadOrCreate(second),
        MembershipFile.beside(second));
    worker.start(requester);
    awaitWorker();
  }

  public Machine requester() {
    return requester;
  }

  public Machine worker() {
    return worker;
  }

  /**
   * Runs a workload with one fault at a time, and at last lets both machines lose power.
   *
   * @param trials their number, unless the property {@code disk.trials} says otherwise
   */
  public void tryOut(int trials, Workload workload) throws Exception {
    List<Check> checks = new ArrayList<>();
    // The first time has steps that later ones lack, such as the creation of directories.
    for (int time = 0; time < 2; time++) {
      workload.prepare();
      requester.disk().heal();
      worker.disk().heal();
      checks.add(workload.run(new Trial(requester, Fault.SLOW, -1)));
    }
    for (Trial trial : choose(trials)) {
      checks.add(run(trial, workload));
    }
    for (Machine machine : List.of(worker, requester)) {
      powerCycle(machine, workload);
    }
    for (Check check : checks) {
      check.verify();
    }
  }

  /**
   * Takes the faults and the machines in turns, each at a random step. The property {@code
   * disk.only} selects some by a regular expression, such as "laptop:FULL".
   */
  private List<Trial> choose(int usual) {
    List<List<Trial>> kinds = new ArrayList<>();
    for (Machine victim : List.of(requester, worker)) {
      int steps = victim.disk().steps();
      System.out.printf("The workload has %d steps on the disk of %s%n", steps, victim);
      for (Fault fault : Fault.values()) {
        // The number of steps varies a little, and must not change which steps a seed chooses.
        Random ranks = new Random(random.nextLong());
        TreeMap<Long, Trial> byRank = new TreeMap<>();
        for (int step = 0; step < steps; step++) {
          byRank.put(ranks.nextLong(), new Trial(victim, fault, step));
        }
        List<Trial> kind = new ArrayList<>(byRank.values());
        if ((victim + ":" + fault).matches(System.getProperty("disk.only", ".*"))) {
          kinds.add(kind);
        }
      }
    }
    Collections.shuffle(kinds, random);
    String wanted = System.getProperty("disk.trials", Integer.toString(usual));
    List<Trial> chosen = new ArrayList<>();
    while (kinds.stream().anyMatch(kind -> !kind.isEmpty())) {
      kinds.stream().filter(kind -> !kind.isEmpty()).map(List::removeLast).forEach(chosen::add);
    }
    return wanted.equals("all") ? chosen : chosen.stream().limit(Integer.parseInt(wanted)).toList();
  }

  private Check run(Trial trial, Workload workload) throws Exception {
    FaultyDisk disk = trial.victim().disk();
    workload.prepare();
    disk.arm(trial.fault(), trial.step());
    FutureTask<Check> client = new FutureTask<>(() -> workload.run(trial));
    Thread.ofPlatform().daemon().name("client").start(client);
    await().atMost(PATIENCE).until(() -> client.isDone() || !disk.struck().isEmpty());
    String what = "%s at \"%s\", -Ddisk.seed=%d".formatted(trial, disk.struck(), seed);
    System.out.println(what);
    try {
      if (trial.fault() == Fault.POWER_LOSS) {
        powerCycle(trial.victim(), workload);
      } else {
        outlast(client);
        disk.heal();
      }
      Check check = client.get(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS);
      check.verify();
      return () -> {
        try {
          check.verify();
        } catch (AssertionError broken) {
          throw new AssertionError("What was acknowledged is lost, from " + what, broken);
        }
      };
    } catch (ExecutionException | TimeoutException | AssertionError broken) {
      // A summary of the build shows no causes.
      throw new AssertionError(what + ": " + broken, broken);
    }
  }

  /** Lets the fault last until the client is done, or for the time of an outage. */
  private static void outlast(FutureTask<Check> client) throws InterruptedException {
    try {
      client.get(OUTAGE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException expected) {
      // The caller asks for the result when the disk works again.
    }
  }

  /** The peer stops while its disk is dead, so it cannot save anything on its way out. */
  private void powerCycle(Machine machine, Workload workload) {
    if (machine.disk().struck().isEmpty()) {
      machine.disk().arm(Fault.POWER_LOSS, 0);
    }
    workload.kill(machine);
    machine.stop();
    machine.disk().restart(random.nextLong());
    machine.start(machine == requester ? worker : requester);
    awaitWorker();
  }

  private void awaitWorker() {
    await()
        .atMost(PATIENCE)
        .until(() -> !requester.bean(Peer.class).coordination().network().connections().isEmpty());
  }

  @Override
  public void close() throws IOException {
    try (requester) {
      worker.close();
    }
  }
}
