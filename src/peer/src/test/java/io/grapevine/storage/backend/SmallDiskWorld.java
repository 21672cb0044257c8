package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.CoordinationConfig;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.machine.MonotonicClock;
import io.grapevine.coordination.store.Retries;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.files.DiskGauge;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Sweeps;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.network.TestPeer;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.testing.TestComponents;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.RunnerConfig;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * A real requester with an SQLite store on a small simulated disk, and its own or a remote worker.
 * The clock skips ahead while no handler runs, so an hour of waiting takes a few seconds.
 */
final class SmallDiskWorld implements AutoCloseable {
  /** The unit of all sizes. It is just too large to be stored in a row. */
  static final int UNIT = 140_000;

  /** The space for files, in units. */
  static final int SPACE = 120;

  static final WorkType SPLIT = new WorkType("split");
  static final WorkType OTHER_SPLIT = new WorkType("other-split");
  static final WorkType CONVERT = new WorkType("convert");
  private static final WorkType JOIN = new WorkType("join");

  private static final Duration MAX_SKIP = Duration.ofMinutes(2);

  /** A job, with the sizes of its payload and result. It splits if it has children. */
  record Plan(WorkType type, int payload, int result, List<Plan> children, JobOptions options) {
    static Plan leaf(int payload, int result) {
      return new Plan(CONVERT, payload, result, List.of(), JobOptions.DEFAULTS);
    }

    static Plan tree(WorkType type, int payload, int result, List<Plan> children) {
      return new Plan(type, payload, result, children, JobOptions.DEFAULTS);
    }

    /** The space that suffices even if no file is deleted before the end. */
    int need() {
      return payload + result + children.stream().mapToInt(Plan::need).sum();
    }
  }

  final SqlJobStore store;
  final TestPeer requester;

  /** Holds back all runs until the test has submitted its jobs. */
  private final CountDownLatch start = new CountDownLatch(1);

  private final Database database;
  private final List<TestPeer> workers = new ArrayList<>();
  private final Map<String, Plan> plans = new ConcurrentHashMap<>();
  private final AtomicInteger files = new AtomicInteger();
  private final AtomicInteger running = new AtomicInteger();
  private final AtomicInteger runs = new AtomicInteger();
  private final AtomicLong skippedNanos = new AtomicLong();
  final InstantSource clock = () -> Instant.now().plusNanos(skippedNanos.get());

  /**
   * @param reserve the disk's reserve in bytes. With a small one, a run on the own worker can fill
   *     the disk, whereas otherwise only its result is too large
   */
  SmallDiskWorld(Path directory, boolean isWorkerRemote, int slots, long reserve)
      throws IOException {
    KeyPair identity = KeyPair.generate(new SecureRandom());
    database = Database.open(DatabaseConfig.of("jdbc:sqlite:" + directory.resolve("store.db")));
    FileFolder folder = database.folder();
    long free = (long) SPACE * UNIT + reserve + reserve / 8;
    Supplier<DiskSpace> disk =
        () -> new DiskSpace(free - size(folder.root().toFile()), 2 * reserve);
    ReflectionTestUtils.setField(folder.quota(), "disk", disk);
    ReflectionTestUtils.setField(folder.quota(), "gauge", new DiskGauge(disk));
    ReflectionTestUtils.setField(database, "gauge", new DiskGauge(disk));

    Duration year = Duration.ofDays(365);
    store =
        JobStores.open(
            database, identity.peerId(), JobStores.config(year, 100_000, 1 << 30, year), clock);
    CoordinationConfig usual = PeerSettings.coordination();
    CoordinationConfig bounds =
        new CoordinationConfig(
            3,
            usual.policy(),
            usual.dialTimeout(),
            usual.lease(),
            usual.queue(),
            usual.limits(),
            usual.mailboxCapacity(),
            Duration.ZERO);
    var ticks = new MonotonicClock(clock, () -> System.nanoTime() + skippedNanos.get());
    requester =
        TestPeer.of(
            identity,
            folder,
            setup -> {
              setup.store(store).bounds(bounds).clock(ticks);
              return isWorkerRemote ? setup : working(setup, identity, folder, slots);
            });
    requester.startParentWatch(store);
    if (isWorkerRemote) {
      KeyPair other = KeyPair.generate(new SecureRandom());
      FileFolder own = new FileFolder(directory.resolve("worker"), false);
      workers.add(TestPeer.of(other, own, setup -> working(setup, other, own, slots)));
      workers.getFirst().connect(requester);
    }
  }

  private TestComponents working(TestComponents setup, KeyPair self, FileFolder folder, int slots) {
    List<WorkType> types = List.of(SPLIT, OTHER_SPLIT, CONVERT, JOIN);
    var catalog = new HandlerCatalog(types.stream().<WorkHandler>map(Handler::new).toList());
    Map<WorkType, Integer> each = types.stream().collect(Collectors.toMap(it -> it, _ -> slots));
    var limits =
        Settings.worker(each)
            .maxPayloadSize(1 << 30)
            .maxResults(1_000)
            .maxResultsDisk(1 << 30)
            .resultRetention(Duration.ofDays(30));
    return setup
        .catalog(catalog)
        .worker(
            limits.config(), Runners.of(catalog, each, RunnerConfig.of(folder, self.peerId(), 2)));
  }

  private static long size(File file) {
    File[] entries = file.listFiles();
    return entries == null
        ? file.length()
        : Stream.of(entries).mapToLong(SmallDiskWorld::size).sum();
  }

  /** Submits a job; empty if its client's quota or the disk refuses it. */
  Optional<JobId> submit(String client, Plan plan) {
    return submit(new JobRequest(plan.type(), payloadOf(plan), plan.options(), client, null));
  }

  JobId submitBatch(String client, List<Plan> items) {
    Content list =
        ChildList.of(
            items.stream().map(it -> new Child(it.type(), payloadOf(it), it.options())).toList());
    return submit(new JobRequest(SPLIT, list, JobOptions.DEFAULTS, client, null)).orElseThrow();
  }

  private Content payloadOf(Plan plan) {
    return Content.ofFile(register(plan), Content.BINARY, Blob.of(bytes(plan.payload())));
  }

  private Optional<JobId> submit(JobRequest request) {
    return requester.coordination.submit(request) instanceof Submission.Accepted accepted
        ? Optional.of(accepted.job().id())
        : Optional.empty();
  }

  JobId retry(JobId dead) throws Retries.NotRetriedException {
    Submission answer =
        new Retries(store, requester.coordination).retry(job(dead), JobOptions.DEFAULTS);
    return ((Submission.Accepted) answer).job().id();
  }

  private String register(Plan plan) {
    String name = "plan-" + files.incrementAndGet();
    plans.put(name, plan);
    return name;
  }

  /** Bytes that no other file has. */
  private byte[] bytes(int units) {
    return Arrays.copyOf(("file " + files.incrementAndGet()).getBytes(UTF_8), units * UNIT);
  }

  Job job(JobId id) {
    return store.find(id).orElseThrow();
  }

  /** The number of runs that have begun. */
  int runs() {
    return runs.get();
  }

  void runUntilEnded(List<JobId> jobs) {
    runUntil(() -> jobs.stream().allMatch(it -> job(it).status().isFinal()));
  }

  /** Lets the handlers run, and time pass. */
  void runUntil(BooleanSupplier isDone) {
    start.countDown();
    AtomicInteger runsBefore = new AtomicInteger();
    AtomicLong skip = new AtomicLong();
    await()
        .atMost(Duration.ofMinutes(4))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(150))
        .until(
            () -> {
              Sweeps.unpinJobs(database.folder(), requester.coordination::usesFilesOf);
              var _ = storageOf(store).maintenance.fileRetention().apply();
              if (isDone.getAsBoolean()) {
                return true;
              }
              // The skips double, so that a short wait does not cost an hour.
              boolean isIdle = running.get() == 0 && runsBefore.getAndSet(runs()) == runs();
              skip.set(isIdle ? Math.clamp(2 * skip.get(), 250_000_000, MAX_SKIP.toNanos()) : 0);
              skippedNanos.addAndGet(skip.get());
              storageOf(store).queue.signals().wake();
              return false;
            });
  }

  @Override
  public void close() {
    start.countDown();
    requester.close();
    workers.forEach(TestPeer::close);
    store.close();
    database.close();
  }

  private final class Handler implements WorkHandler {
    private final WorkType type;

    Handler(WorkType type) {
      this.type = type;
    }

    @Override
    public WorkType type() {
      return type;
    }

    @Override
    public WorkResult run(WorkContext job) throws InterruptedException {
      start.await();
      running.incrementAndGet();
      try {
        if (type.equals(JOIN)) {
          return new WorkResult(file(job, "whole", job.payloadTree().path("size").asInt()));
        }
        Plan plan = requireNonNull(plans.get(job.payload().fileName().orElseThrow()));
        return new WorkResult(
            plan.children().isEmpty() ? file(job, "result", plan.result()) : split(job, plan));
      } finally {
        runs.incrementAndGet();
        running.decrementAndGet();
      }
    }

    private Content split(WorkContext job, Plan plan) {
      List<Child> children = new ArrayList<>();
      for (Plan part : plan.children()) {
        children.add(
            new Child(part.type(), file(job, register(part), part.payload()), part.options()));
      }
      byte[] size = "{\"size\":%s}".formatted(plan.result()).getBytes(UTF_8);
      children.add(
          new Child(
              JOIN,
              Content.of(Content.JSON, size),
              plan.children().getFirst().options(),
              true,
              "parts"));
      return ChildList.of(children);
    }

    private Content file(WorkContext job, String name, int units) {
      try {
        return Content.ofFile(
            name, Content.BINARY, job.blobs().writeFile(out -> out.write(bytes(units))));
      } catch (IOException full) {
        throw new UncheckedIOException(full);
      }
    }
  }
}
