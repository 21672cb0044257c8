package io.grapevine.system;

import static io.grapevine.client.JobBuilder.Comparison.EQUALS;
import static io.grapevine.job.message.Announcement.MAX_WORK_TYPES;
import static io.grapevine.testing.Deployment.PATIENCE;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.starter.Peer;
import io.grapevine.starter.PeerAutoConfiguration;
import io.grapevine.storage.results.SqlResultStore;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Ports;
import io.grapevine.testing.TcpRelay;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;

/**
 * Follows settings of the starter from their names to their effects. The peers are embedded,
 * because a context without a web server starts in a fraction of a second. {@link
 * ServiceSettingsIT} has the settings of the other modules.
 */
class PeerSettingsIT {
  private static final String REQUESTER = "roles=requester";
  private static final String WORKER = "roles=worker";

  /** No worker has this type, so its jobs wait. */
  private static final String UNSERVED = "unserved";

  private final List<Machine> machines = new ArrayList<>();
  @TempDir private Path data;

  /** Its jobs return their payload once the test has opened the gate. */
  static class Gate {
    final AtomicInteger started = new AtomicInteger();
    final CountDownLatch opened = new CountDownLatch(1);

    @JobHandler("gate")
    String pass(String text) throws InterruptedException {
      started.incrementAndGet();
      opened.await();
      return text;
    }
  }

  private record Trivial(WorkType type) implements WorkHandler {
    @Override
    public String description() {
      return type.name();
    }

    @Override
    public WorkResult run(WorkContext job) {
      return WorkResult.json("done");
    }
  }

  private static final class Failing implements WorkHandler {
    static final BackoffPolicy BACKOFF = BackoffPolicy.of(Duration.ofMillis(1), null);

    @Override
    public WorkType type() {
      return new WorkType("failing");
    }

    @Override
    public DeclaredOptions options() {
      return new DeclaredOptions(
          JobOptions.builder().maxAttempts(99).backoff(BACKOFF).build(), List.of());
    }

    @Override
    public WorkResult run(WorkContext job) {
      throw new IllegalStateException("the bank did not confirm");
    }
  }

  @AfterEach
  void stop() {
    machines.reversed().forEach(Machine::close);
  }

  // Jobs

  @Test
  void remoteHandlersDeclarationReplacesTheClientsDefaultsWithinTheRequestersLimit() {
    Machine requester = start("a", REQUESTER, "jobs.max-attempts=11");
    // The requester's own declaration would take precedence, so the worker alone has this type.
    Machine worker = start(List.of(new Failing()), "b", WORKER, requester.asBootstrap());

    JobId id = requester.jobs().submit("failing", 1);

    await().atMost(PATIENCE).until(() -> requester.job(id).status() == JobStatus.FAILED);
    assertThat(requester.job(id).currentOptions().maxAttempts()).isEqualTo(11);
    assertThat(requester.job(id).attempts()).filteredOn(Job.Attempt::mayHaveStarted).hasSize(11);
    assertThat(requester.job(id).currentOptions().backoff()).isEqualTo(Failing.BACKOFF);
    assertThat(requester.job(id).worker()).isEqualTo(worker.peer().peerId());
  }

  /** The fair requester gives neither long job itself, so it knows of them only from its ledger. */
  @Test
  void fairPolicyChoosesTheWorkerWithTheLeastWorkInTheLedgerAndTheDefaultDoesNot()
      throws Exception {
    Machine usual = start("usual", REQUESTER);
    Machine fair = start("fair", REQUESTER, "jobs.policy=fair", usual.asBootstrap());
    String both = usual.asBootstrap() + "," + fair.peer().addresses().getFirst();
    Machine attic = start("attic", WORKER, both);
    Machine cellar = start("cellar", WORKER, both);

    List.of(attic, cellar).forEach(worker -> worker.gate().opened.countDown());

    runAndAwaitLedger(usual, attic, Duration.ofMillis(500), fair);

    assertThat(chosenWorkers(fair, "attic", cellar)).containsOnly("cellar");
    assertThat(chosenWorkers(usual, "attic", attic)).containsOnly("attic");

    runAndAwaitLedger(usual, cellar, Duration.ofMillis(1_500), fair);

    assertThat(chosenWorkers(fair, "cellar", attic)).containsOnly("attic");
    assertThat(chosenWorkers(usual, "cellar", cellar)).containsOnly("cellar");
  }

  private static void runAndAwaitLedger(
      Machine requester, Machine worker, Duration time, Machine observer) {
    JobId id =
        requester
            .jobs()
            .job("echo", Map.of("delay", time.toString()))
            .workers(worker.peer().peerId().toString())
            .submit();
    await().atMost(PATIENCE).until(() -> observer.hasOutcome(requester, id));
  }

  /**
   * Runs short jobs that prefer one worker, and returns the workers of ten of them. A job counts
   * only if the candidate had a free slot and a rival, because a short job does not wait for late
   * bids. Its type is not that of the long jobs, whose run times would otherwise affect the choice.
   */
  private static List<String> chosenWorkers(
      Machine requester, String preferred, Machine candidate) {
    JobClient jobs = requester.jobs();
    PeerId candidateId = candidate.peer().peerId();
    List<String> chosen = new ArrayList<>();
    await()
        .atMost(PATIENCE)
        .until(
            () -> {
              JobId id = jobs.job("gate", "").prefer("name", EQUALS, preferred).submit();
              jobs.await(id, PATIENCE);
              List<ScoredBid> bids = requester.attempt(id).bids();
              if (bids.size() == 2
                  && bids.stream()
                      .anyMatch(it -> it.worker().equals(candidateId) && it.free() > 0)) {
                chosen.add(jobs.find(id).orElseThrow().attempts().getFirst().worker());
              }
              return chosen.size() == 10;
            });
    return chosen;
  }

  @Test
  void jobAboveMaxAttemptsOrMaxWaitingSizeIsRefused() {
    JobClient jobs = start("a", "jobs.max-attempts=2", "jobs.max-waiting-size=10KB").jobs();

    jobs.job(UNSERVED, kilobytes(6)).maxAttempts(2).submit();

    assertThatThrownBy(() -> jobs.job(UNSERVED, 1).maxAttempts(3).submit())
        .hasMessageContainingAll("maxAttempts", "2");
    assertThatThrownBy(() -> jobs.submit(UNSERVED, kilobytes(6)))
        .hasMessageContaining("The queue is full");
  }

  @Test
  void jobBeyondMaxActiveWaitsAtItsRequester() {
    Machine machine = start("a", "jobs.max-active=2");
    machine.occupy(2);

    machine.awaitCause(machine.jobs().submit("gate", ""), Cause.REQUESTER_FULL);

    assertThat(machine.gate().started).hasValue(2);
  }

  @Test
  void ledgerDropsItsOldestOutcomesBeyondOutcomesKept() {
    Machine machine = start("a", "jobs.outcomes-kept=2");
    List<JobId> ids = new ArrayList<>();

    for (int number = 0; number < 3; number++) {
      ids.add(machine.jobs().submit("echo", number));
      await().atMost(PATIENCE).until(() -> machine.hasOutcome(machine, ids.getLast()));
    }

    await().atMost(PATIENCE).until(() -> !machine.hasOutcome(machine, ids.getFirst()));
    assertThat(ids.subList(1, 3)).allMatch(id -> machine.hasOutcome(machine, id));
  }

  @Test
  void stopInterruptsARunningJobAtTheDrainLimit() {
    Machine machine = start("a", "jobs.drain-limit=100ms");
    machine.occupy(1);

    Thread stop = Thread.ofPlatform().start(machine::close);

    // With the default, the peer would wait for 20 s.
    await().atMost(Duration.ofSeconds(15)).until(() -> !stop.isAlive());
  }

  @Test
  void silentWorkerIsReportedSoonerWithAShortLease() throws Exception {
    try (var link = new TcpRelay(Duration.ZERO)) {
      Machine worker = start("worker", WORKER, hidden());
      link.connectTo(worker.port());
      Machine requester =
          start(
              "requester",
              REQUESTER,
              hidden(),
              "jobs.lease=300ms",
              "network.bootstrap=/ip4/127.0.0.1/tcp/" + link.port());
      JobId id = requester.jobs().submit("gate", "");
      await().atMost(PATIENCE).until(() -> requester.attempt(id).startedAt() != null);

      link.cut();

      JobEvent.ContactChanged lapse =
          await().atMost(PATIENCE).until(() -> requester.attempt(id).lapse(), Objects::nonNull);
      // With the default, the silence would have lasted for 10 s.
      assertThat(Duration.between(lapse.heardAt(), lapse.at())).isLessThan(Duration.ofSeconds(5));
    }
  }

  @Test
  void meteredTypeKeepsItsLabelWhenOtherTypesHaveUsedUpTheirs() {
    Machine machine = start("a", "metered-types=invoice");
    JobClient jobs = machine.jobs();
    jobs.submitAll(IntStream.range(0, 100).mapToObj(it -> jobs.job("type" + it, 1)).toList());
    await().atMost(PATIENCE).until(() -> machine.hasMetersOf("type99"));

    jobs.submit("letter", 1);
    jobs.submit("invoice", 1);

    await().atMost(PATIENCE).until(() -> machine.hasMetersOf("invoice"));
    assertThat(machine.hasMetersOf("letter")).isFalse();
  }

  // Storage

  @Test
  void successfulAndDeadJobsAreEachDeletedAfterTheirOwnTime() throws Exception {
    Machine dropsSuccesses = start("a", "storage.kept-for=1s");
    Machine dropsDead = start("b", "storage.dead-kept-for=1s");

    // The jobs that stay are older, so the pass that deletes the others has seen them too.
    JobId keptDead = dropsSuccesses.cancelledJob();
    JobId keptSuccess = dropsDead.echo("");
    JobId success = dropsSuccesses.echo("");
    JobId dead = dropsDead.cancelledJob();

    dropsSuccesses.awaitDeletion(success);
    dropsDead.awaitDeletion(dead);
    assertThat(dropsSuccesses.jobs().find(keptDead)).isPresent();
    assertThat(dropsDead.jobs().find(keptSuccess)).isPresent();
  }

  @Test
  void oldestJobIsDeletedBeyondMaxKeptOrMaxKeptSize() throws Exception {
    List<Machine> both =
        List.of(start("a", "storage.max-kept=1"), start("b", "storage.max-kept-size=10KB"));
    List<List<JobId>> ids = new ArrayList<>();
    for (Machine machine : both) {
      ids.add(List.of(machine.echo(kilobytes(6)), machine.echo(kilobytes(6))));
    }

    for (int index = 0; index < both.size(); index++) {
      both.get(index).awaitDeletion(ids.get(index).getFirst());
      assertThat(both.get(index).jobs().find(ids.get(index).getLast())).isPresent();
    }
  }

  @Test
  void resultsAboveMaxResultsSizeStopTheirClientUntilItHasReadOrReleasedThem() throws Exception {
    Machine machine = start("a", onDisk(), "storage.max-results-size=300KB");
    JobId first = machine.echo(kilobytes(200));
    machine.echo(kilobytes(201));
    await().atMost(PATIENCE).until(() -> !machine.acceptsJobs());

    assertThat(machine.jobs().await(first, PATIENCE).as(String.class)).isEqualTo(kilobytes(200));
    await().atMost(PATIENCE).until(machine::acceptsJobs);

    JobId last = machine.echo(kilobytes(202));
    await().atMost(PATIENCE).until(() -> !machine.acceptsJobs());
    assertThat(machine.jobs().release(last)).isTrue();
    await().atMost(PATIENCE).until(machine::acceptsJobs);

    machine.echo(kilobytes(203));
    await().atMost(PATIENCE).until(() -> !machine.acceptsJobs());
    assertThat(machine.jobs().select().type("echo").release()).isEqualTo(4);
    await().atMost(PATIENCE).until(machine::acceptsJobs);
  }

  @Test
  void resultIsEvictedOnceKeptAtLeastHasPassed() throws Exception {
    Machine machine =
        start("a", onDisk(), "storage.max-results-size=100KB", "storage.kept-at-least=1s");

    machine.jobs().submit("echo", kilobytes(200));

    await().atMost(PATIENCE).until(() -> machine.peer().backend().fileUsage().lost() == 1);
  }

  @Test
  void silentRequesterLosesItsJobAfterTheStorageLease() throws Exception {
    String url = TestPostgres.freshUrl();
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    try (var link = new TcpRelay(Duration.ZERO)) {
      link.connectTo(port);
      String relayed = url.replace(":" + port, ":" + link.port());
      Machine silent = start("a", "storage.url=" + relayed, "storage.lease=1s");
      JobId id = silent.occupy(1).getFirst();
      Machine other = start("b", "storage.url=" + url, "storage.lease=1s");

      link.cut();

      try {
        // With the default, the take-over would begin after 15 s at the earliest.
        await()
            .atMost(Duration.ofSeconds(12))
            .until(() -> other.job(id).requester().equals(other.peer().peerId()));
      } finally {
        link.heal();
        stop();
      }
    }
  }

  @Test
  void storeLogsInWithItsUserAndPassword() throws Exception {
    String url = TestPostgres.freshUrl();
    // This is the only user whose password the server checks.
    try (var connection = DriverManager.getConnection(url);
        var statement = connection.createStatement()) {
      statement.execute("CREATE USER stranger SUPERUSER PASSWORD 'hush'");
    }
    String store = "storage.url=" + url.substring(0, url.indexOf('?'));

    Machine machine = start("a", store, "storage.user=stranger", "storage.password=hush");

    assertThat(machine.jobs().find(machine.echo(""))).isPresent();
  }

  @Test
  void testModeIgnoresTheSettingsOfStorageIdentityAndNetwork() throws Exception {
    start("a", "test=true", onDisk()).echo("");

    assertThat(data).isEmptyDirectory();
  }

  // Worker

  @Test
  void workerRunsJobsOnlyDuringItsHours() throws Exception {
    LocalTime now = LocalTime.now(ZoneId.systemDefault());
    Machine onDuty = start("a", hours(now.minusHours(2), now.plusHours(2)));
    Machine offDuty = start("b", hours(now.plusHours(2), now.minusHours(2)));

    onDuty.echo("");
    JobId id = offDuty.jobs().submit("echo", 1);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(offDuty.waitReason(id).stream().flatMap(it -> it.refusals().stream()))
                    .anyMatch(it -> it.detail().contains("accepts jobs only during")));
    assertThat(offDuty.job(id).attempts()).isEmpty();
  }

  private static String hours(LocalTime from, LocalTime until) {
    return "worker.hours=%tR-%tR".formatted(from, until);
  }

  @Test
  void workerRunsAsManyJobsAsItHasSlots() {
    Machine machine = start("a", "worker.slots=3", "worker.processors=1");
    machine.occupy(3);

    machine.awaitCause(machine.jobs().submit("gate", ""), Cause.BUSY);

    assertThat(machine.gate().started).hasValue(3);
    assertThat(machine.peer().coordination().snapshot().slots()).isEqualTo(3);
  }

  @Test
  void workerOffersOnlyItsWorkTypesAndBeginsWithASlotForEachProcessor() {
    Machine machine =
        start("a", "worker.work-types=gate", "worker.slots=0", "worker.processors=37");

    machine.awaitCause(machine.jobs().submit("echo", 1), Cause.NO_WORKER);

    assertThat(machine.peer().coordination().snapshot().slots()).isEqualTo(37);
  }

  @Test
  void workerWithTheMostWorkTypesIsListedWithAllAndGetsJobsOfEach() throws Exception {
    List<WorkType> types = longTypes(MAX_WORK_TYPES);
    Machine requester = start("requester", REQUESTER);
    String chosen = types.stream().map(WorkType::name).collect(joining(","));
    start(
        handlersOf(types),
        "worker",
        WORKER,
        requester.asBootstrap(),
        "worker.work-types=" + chosen);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(requester.peer().workTypes().all())
                    .extracting(WorkTypeDescription::description)
                    .containsAll(types.stream().map(WorkType::name).toList()));
    List<JobId> ids = types.stream().map(type -> requester.jobs().submit(type.name(), 1)).toList();
    for (JobId id : ids) {
      assertThat(requester.jobs().await(id, PATIENCE).as(String.class)).isEqualTo("done");
    }
  }

  @Test
  void workerWithTooManyWorkTypesDoesNotStart() {
    // The worker also has echo and gate.
    assertThatThrownBy(() -> start(handlersOf(longTypes(MAX_WORK_TYPES - 1)), "worker", WORKER))
        .rootCause()
        .hasMessageContainingAll("257 work types", "256", "grapevine.worker.work-types");
  }

  private static List<Trivial> handlersOf(List<WorkType> types) {
    return types.stream().map(Trivial::new).toList();
  }

  private static List<WorkType> longTypes(int count) {
    return IntStream.range(0, count).mapToObj(n -> new WorkType("%064d".formatted(n))).toList();
  }

  @Test
  void workerLeavesAJobAboveItsMaxPayloadSize() throws Exception {
    Machine machine = start("a", "worker.max-payload-size=2KB");

    machine.echo(kilobytes(1));

    machine.awaitCause(machine.jobs().submit("echo", kilobytes(3)), Cause.TOO_LARGE);
  }

  @Test
  void unfetchedResultSurvivesARestartOnlyWithinMaxResultsDisk() {
    Machine requester = start("requester", REQUESTER);
    Machine worker =
        start("worker", WORKER, onDisk(), "worker.max-results-disk=2KB", requester.asBootstrap());
    requester.jobs().submit("gate", kilobytes(1));
    requester.jobs().submit("gate", kilobytes(3));
    await().atMost(PATIENCE).until(() -> worker.gate().started.get() == 2);

    requester.peer().host().close();
    await().atMost(PATIENCE).until(() -> worker.peer().host().connections().isEmpty());
    worker.gate().opened.countDown();
    await().atMost(PATIENCE).until(() -> worker.peer().coordination().snapshot().running() == 0);
    worker.close();

    Peer restarted = start("worker", WORKER, onDisk()).peer();
    var results = new SqlResultStore(restarted.backend().database(), restarted.peerId());
    assertThat(results.recall().join()).map(it -> it.size() / 1_024).containsExactly(1L);
  }

  // Network

  @Test
  void peerNeitherDialsNorAcceptsADeniedNetwork() throws Exception {
    Peer open = start("a").peer();
    Peer closed = start("b", "network.access.denied-networks=127.0.0.0/8").peer();
    Peer selective = start("c", "network.access.denied-networks=10.0.0.0/8").peer();

    assertThatIOException()
        .isThrownBy(() -> connect(closed, open))
        .withMessageContaining("denied network");
    assertThatIOException().isThrownBy(() -> connect(open, closed));
    connect(open, selective);
  }

  private static void connect(Peer from, Peer to) throws IOException {
    from.host().connect(to.peerId(), to.addresses(), PATIENCE);
  }

  private static String kilobytes(int count) {
    return "x".repeat(count << 10);
  }

  private String onDisk() {
    return "storage.url=jdbc:sqlite:" + data.resolve("store.db");
  }

  /** Announces an address at which nothing listens, so that no peer can bypass a relay. */
  private static String hidden() {
    return "network.announce=/ip4/127.0.0.1/tcp/" + Ports.reserve();
  }

  /** Starts a peer. The settings lack their prefix, and win over the usual ones. */
  private Machine start(String name, String... settings) {
    return start(List.of(), name, settings);
  }

  private Machine start(List<? extends WorkHandler> handlers, String name, String... settings) {
    int port = Ports.reserve();
    Stream<String> usual =
        Stream.of(
            "name=" + name,
            "identity.key-file=" + data.resolve(name).resolve("peer.key"),
            "jobs.drain-limit=0s",
            "network.key-file=" + data.resolve("swarm.key"),
            "network.listen=/ip4/127.0.0.1/tcp/" + port,
            "storage.url=memory");
    var context = new AnnotationConfigApplicationContext();
    TestPropertyValues.of(Stream.concat(usual, Stream.of(settings)).map("grapevine."::concat))
        .applyTo(context);
    context.registerBean(SimpleMeterRegistry.class, () -> new SimpleMeterRegistry());
    for (WorkHandler handler : handlers) {
      context.registerBean(handler.type().name(), WorkHandler.class, () -> handler);
    }
    context.register(Gate.class, PeerAutoConfiguration.class);
    context.refresh();
    machines.add(new Machine(context, port));
    return machines.getLast();
  }

  private record Machine(AnnotationConfigApplicationContext context, int port) {
    Peer peer() {
      return context.getBean(Peer.class);
    }

    JobClient jobs() {
      return context.getBean(JobClient.class);
    }

    Gate gate() {
      return context.getBean(Gate.class);
    }

    String asBootstrap() {
      return "network.bootstrap=" + peer().addresses().getFirst();
    }

    JobId echo(String payload) throws Exception {
      return jobs().await(jobs().submit("echo", payload), PATIENCE).job();
    }

    boolean acceptsJobs() {
      try {
        jobs().submit(UNSERVED, 1);
        return true;
      } catch (JobRejectedException refused) {
        assertThat(refused).hasMessageContaining("kept-at-least");
        return false;
      }
    }

    JobId cancelledJob() {
      JobId id = jobs().submit(UNSERVED, 1);
      assertThat(jobs().cancel(id)).isTrue();
      return id;
    }

    /** Submits jobs, and waits until all of them stand at this peer's gate. */
    List<JobId> occupy(int count) {
      List<JobId> ids = Stream.generate(() -> jobs().submit("gate", "")).limit(count).toList();
      await().atMost(PATIENCE).until(() -> gate().started.get() == count);
      return ids;
    }

    Job job(JobId id) {
      return peer().store().find(internal(id)).orElseThrow();
    }

    /** Waits for the first attempt of a job. */
    Job.Attempt attempt(JobId id) {
      return await()
          .atMost(PATIENCE)
          .until(() -> job(id).attempts(), it -> !it.isEmpty())
          .getFirst();
    }

    Optional<WaitReason> waitReason(JobId id) {
      return peer().coordination().waitReason(internal(id));
    }

    void awaitCause(JobId id, Cause cause) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(() -> assertThat(waitReason(id)).map(WaitReason::cause).contains(cause));
    }

    void awaitDeletion(JobId id) {
      await().atMost(PATIENCE).untilAsserted(() -> assertThat(jobs().find(id)).isEmpty());
    }

    boolean hasOutcome(Machine requester, JobId id) {
      return peer().ledger().find(requester.peer().peerId(), internal(id)).isPresent();
    }

    boolean hasMetersOf(String type) {
      return context.getBean(MeterRegistry.class).getMeters().stream()
          .anyMatch(meter -> type.equals(meter.getId().getTag("type")));
    }

    private static io.grapevine.job.JobId internal(JobId id) {
      return io.grapevine.job.JobId.parse(id.toString()).orElseThrow();
    }

    void close() {
      context.close();
    }
  }
}
