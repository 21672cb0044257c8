package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.SELF;
import static io.grapevine.testing.JobSamples.ECHO;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.files.Reclaimer;
import io.grapevine.files.Sweeps;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.backend.FileModel.ClientFile;
import io.grapevine.storage.backend.FileModel.Node;
import io.grapevine.storage.backend.FileModel.Use;
import io.grapevine.storage.files.SqlJobFiles;
import io.grapevine.storage.files.SqlJobFiles.Role;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.maintenance.FileAccounts;
import io.grapevine.storage.maintenance.FileRetention;
import io.grapevine.storage.maintenance.FileState;
import io.grapevine.storage.parents.ParentStep;
import io.grapevine.storage.queue.Promotion;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Drives a store on a small disk through random stories, and compares it with a {@link FileModel}
 * after each pass of retention. The test plays the scheduler, the workers and the clock, and makes
 * each pass itself, so a seed always gives the same story.
 */
@Tag("slow")
class FileRetentionModelTest {
  private static final int SIZE = FileFolder.MIN_FILE_BYTES;
  private static final List<String> CLIENTS = List.of("ada", "bob");
  private static final Duration WEEK = Duration.ofDays(7);

  // These sizes are in files. There are so few different ones that clients and jobs share them.
  private static final int FILES = 16;
  private static final int RESERVE = 8;
  private static final int PLENTY = 100;

  private static final JobStoreConfig CONFIG =
      new JobStoreConfig(WEEK, WEEK, Duration.ofHours(1), 1_000, 2 * SIZE, null, WEEK, false);

  @Test
  void storeKeepsWhatMustStayCountsLikeTheModelAndEndsAllWork(@TempDir Path directory) {
    Randomised.runs(3)
        .check(
            random -> {
              Path folder = Files.createTempDirectory(directory, "files");
              try (Database database =
                      Database.open(DatabaseConfig.of(Database.MEMORY).withFolder(folder));
                  Story story = new Story(database, random)) {
                for (int step = 0; step < 250; step++) {
                  story.takeStep();
                }
                story.finish();
              }
            });
  }

  private static final class Story implements Reclaimer, ChildPolicy, AutoCloseable {
    private final Database database;
    private final FileFolder folder;
    private final RandomGenerator random;
    private final SqlJobStore store;
    private final SqlJobFiles files;
    private final FileRetention retention;
    private final List<Blob> blobs;
    private final Queue<JobSpec> newChildren = new ArrayDeque<>();
    private volatile Instant now = JobSamples.START;
    private final FileModel model = new FileModel(() -> now);
    private int lastNumber;

    /** How many files the disk holds above its reserve. */
    private volatile long capacity = PLENTY;

    // A pass first reads the clock when its count has begun, and first measures the disk between
    // its review and its evictions. That lets a story act at these two moments.
    private final Queue<Runnable> duringCount = new ConcurrentLinkedQueue<>();
    private final Queue<Runnable> afterReview = new ConcurrentLinkedQueue<>();

    Story(Database database, RandomGenerator random) {
      this.database = database;
      this.random = random;
      folder = database.folder();
      blobs =
          Stream.generate(() -> Blob.of(Randomised.bytes(random, SIZE, SIZE)))
              .limit(FILES)
              .toList();
      store = JobStores.open(database, SELF, CONFIG, () -> now);
      storageOf(store).maintenance.retention().close();
      storageOf(store).maintenance.fileRetention().close();
      storageOf(store).queue.claims().start(new RecordingOwner());
      files = storageOf(store).tables.files();
      retention = JobStores.fileRetention(storageOf(store).tables, CONFIG, this::readClock);
      ReflectionTestUtils.setField(folder.quota(), "disk", (Supplier<DiskSpace>) this::measureDisk);
      folder.quota().reclaimBy(this);
    }

    void takeStep() {
      now = now.plusSeconds(1);
      switch (random.nextInt(22)) {
        case 0 -> send(true);
        case 1, 2, 3, 4 -> send(false);
        case 5 -> retryAny();
        case 6 -> anyJob(it -> it.root == it && it.isOver()).ifPresent(this::release);
        case 7 ->
            anyJob(it -> it.root == it && it.isOver() && it.retry == null).ifPresent(this::delete);
        case 8, 9 -> now = now.plus(Duration.ofMinutes(random.nextInt(10, 70)));
        case 10 -> {
          capacity = any(List.of(8, 8, 12, PLENTY, PLENTY));
          pass(true);
        }
        case 11, 12 -> downloadAny();
        default -> anyRunnableJob().ifPresent(this::work);
      }
      Sweeps.unpinJobs(folder);
      if (random.nextInt(3) == 0) {
        pass(false);
      }
    }

    /** Ends all jobs on a disk that has room for little more than what must stay. */
    void finish() {
      for (Optional<Node> job = anyRunnableJob(); job.isPresent(); job = anyRunnableJob()) {
        capacity =
            4
                + model.files().entrySet().stream()
                    .filter(it -> !FileState.EVICTABLE.contains(it.getValue()))
                    .map(it -> it.getKey().digest())
                    .distinct()
                    .count();
        // The eviction of a shared file frees nothing, so a worker may have to ask again.
        for (int refusals = 0; !work(job.get()); refusals++) {
          assertThat(refusals).as("refusals of a result that fits").isLessThan(FILES);
          Sweeps.unpinJobs(folder);
        }
        Sweeps.unpinJobs(folder);
        now = now.plus(Duration.ofHours(1));
      }
      for (Node job : model.jobs) {
        JobStatus status = store.find(job.spec.id()).orElseThrow().status();
        assertThat(job.hasSucceeded ? status == JobStatus.SUCCEEDED : status.isDead())
            .as("job %s is %s", job, status)
            .isTrue();
      }
      model.jobs.stream()
          .filter(it -> it.root == it && it.retry == null)
          .toList()
          .forEach(this::delete);
      now = now.plus(Duration.ofHours(1));
      pass(false);
      assertThat(onDisk()).isEmpty();
    }

    // Clients

    private void send(boolean isUpload) {
      String client = any(CLIENTS);
      Blob blob = any(blobs);
      try (var request = folder.openFor(client, () -> 0)) {
        if (!write(request, file(blob))) {
          return;
        }
        if (isUpload) {
          files.upload(client, blob);
          model.uploads.put(new ClientFile(client, blob.digest()), now);
        } else {
          submit(client, file(blob), null);
        }
      }
    }

    private Node submit(String client, Content payload, @Nullable JobId retryOf) {
      JobEvent.Submitted event = submission(client, payload, null, retryOf);
      var _ = store.keep(event.job(), payload);
      Intakes.enqueue(store, event, null).join();
      return model.add(event.spec());
    }

    private JobEvent.Submitted submission(
        String client, Content payload, @Nullable JobId parent, @Nullable JobId retryOf) {
      JobId id = JobSamples.job(++lastNumber);
      JobOptions options = JobSamples.OPTIONS.toBuilder().timeout(WEEK).retryOf(retryOf).build();
      return new JobEvent.Submitted(
          id, now, new JobSpec(id, ECHO, payload, options, parent, client), SELF);
    }

    private List<Node> retryable() {
      return model.jobs.stream()
          .filter(it -> it.root == it && it.isOver() && !it.hasSucceeded && it.retry == null)
          .filter(it -> !model.blobs(it, Role.PAYLOAD).isEmpty())
          .toList();
    }

    private void retryAny() {
      anyJob(retryable()::contains).ifPresent(this::retry);
    }

    private void retry(Node dead) {
      Node retry = submit(dead.spec.client(), dead.spec.payload(), dead.spec.id());
      retry.inheritsFrom = dead.children.isEmpty() || dead.hasLostFile ? null : dead;
      dead.retry = retry;
    }

    /** Retries a job, and submits a new one with a file that the pass has found evictable. */
    private void needOldFiles() {
      retryAny();
      Map<ClientFile, FileState> states = model.files();
      model.uses.stream()
          .filter(it -> FileState.EVICTABLE.contains(states.get(it.file())))
          .findFirst()
          .ifPresent(it -> submit(it.file().client(), file(it.blob()), null));
    }

    private void release(Node job) {
      store.release(List.of(job.spec.id()));
      job.isReleased = true;
    }

    private void downloadAny() {
      if (!model.uses.isEmpty()) {
        Use use = any(model.uses);
        String client = any(CLIENTS);
        // A pass drops the spent uses first, since the store may or may not still have them.
        pass(false);
        files.recordDownload(use.job().spec.id(), client, List.of(use.blob().digest())).join();
        model.download(use, client);
      }
    }

    private void delete(Node job) {
      List<Node> series = model.delete(job);
      assertThat(store.delete(List.of(job.spec.id()))).hasSameSizeAs(series);
      series.forEach(this::advanceParent);
    }

    // Workers

    /** Lets a job fail, succeed or split. Returns false if its result has to wait for room. */
    private boolean work(Node job) {
      database
          .writer()
          .call(batch -> new Promotion(batch, storageOf(store).tables, now).run())
          .join();
      if (job.inheritsFrom != null) {
        advanceParent(job);
        for (Node earlier : job.inheritsFrom.children) {
          addChild(job, earlier.hasSucceeded ? earlier : model.add(newChildren.remove()));
        }
        return true;
      }
      int number = (int) job.spec.id().value().getLeastSignificantBits();
      if (random.nextInt(3) == 0) {
        append(
            List.of(
                new JobEvent.Concluded(job.spec.id(), now, StoredJobs.refused(number).outcome())),
            null);
        end(job, false);
        return true;
      }
      boolean splits = job.root == job && random.nextInt(3) == 0;
      Content result = splits ? ChildList.of(List.of(anyChild(), anyChild())) : file(any(blobs));
      if (!write(folder.forResultOf(job.spec.id(), SELF, job.root == job && !splits), result)) {
        return false;
      }
      List<JobEvent> events = new ArrayList<>(StoredJobs.success(number, result));
      Outcome outcome = ((JobEvent.Concluded) events.removeLast()).outcome();
      events.add(
          splits
              ? new JobEvent.FannedOut(job.spec.id(), now, outcome, Bytes.wrap(new byte[64]))
              : new JobEvent.Concluded(job.spec.id(), now, outcome));
      append(events, result);
      if (splits) {
        advanceParent(job);
        addChild(job, model.add(newChildren.remove()));
        addChild(job, model.add(newChildren.remove()));
      } else {
        result.blobs().forEach(it -> model.use(job, Role.RESULT, it));
        end(job, true);
      }
      return true;
    }

    private void append(List<JobEvent> events, @Nullable Content result) {
      assertThat(storageOf(store).queue.claims().claimToEnd(List.of(events.getFirst().job())))
          .isOne();
      store.appendAll(events, result).join();
    }

    private void end(Node job, boolean isSuccess) {
      model.end(job, isSuccess);
      advanceParent(job.root);
    }

    private static void addChild(Node parent, Node child) {
      parent.children.add(child);
      child.root = parent;
    }

    /** Two steps are enough for a parent to make, count or delete its two children. */
    private void advanceParent(Node job) {
      SqlBackend backend = storageOf(store);
      var context = backend.parentContext(SELF, this, () -> now);
      try {
        ParentStep.takeStep(context, job.spec.id(), false);
        ParentStep.takeStep(context, job.spec.id(), false);
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }

    private boolean write(FileFolder.Scope scope, Content content) {
      try {
        var _ = scope.add(content);
        return true;
      } catch (IOException refused) {
        assertThat(refused).isInstanceOf(DiskFullException.class);
        assertThat(capacity).as("the capacity at a refusal").isLessThan(PLENTY);
        return false;
      }
    }

    // Passes

    /** Makes a pass and checks it. In a race, jobs come to need files after their review. */
    private void pass(boolean isRace) {
      model.dropSpent();
      Map<ClientFile, FileState> reviewed = model.files();
      long evictedBefore = evicted();
      String charged = any(CLIENTS);
      duringCount.add(() -> files.charge(charged, 1));
      if (isRace) {
        afterReview.add(this::needOldFiles);
      }

      retention.apply();

      assertThat(afterReview).isEmpty();
      checkLosses(reviewed);
      Map<ClientFile, FileState> left = model.files();
      assertThat(evicted() - evictedBefore)
          .as("counted losses")
          .isEqualTo(reviewed.size() - left.size());
      Map<String, Long> quotas = accounts(reviewed).byClient(Set.of(FileState.NEEDED));
      for (String client : CLIENTS) {
        assertThat(files.neededBytes(client))
            .as("the quota of %s", client)
            .isEqualTo(quotas.getOrDefault(client, 0L) + (client.equals(charged) ? 1 : 0));
      }
      List<Digest> named = left.keySet().stream().map(ClientFile::digest).toList();
      assertThat(onDisk())
          .containsAll(named)
          .allMatch(it -> named.contains(it) || folder.isPinned(it), "is used or pinned");
      if (!isRace) {
        assertThat(files.query(files.sql("accounts"), FileAccounts.Account::of))
            .containsExactlyInAnyOrderElementsOf(accounts(left).all());
      }
    }

    /** Checks that the pass was free to evict what it has, and takes that out of the model. */
    private void checkLosses(Map<ClientFile, FileState> reviewed) {
      record Row(JobId job, Role role, Digest digest) {}
      Set<Row> rows =
          database
              .query(
                  database.sql("SELECT job, role, digest FROM ${schema}.file_uses"),
                  (it, _) ->
                      new Row(
                          Columns.job(it, "job"),
                          Role.valueOf(it.getString("role")),
                          Columns.digest(it, "digest")))
              .set();
      for (Use use : List.copyOf(model.uses)) {
        if (!rows.contains(new Row(use.job().spec.id(), use.role(), use.blob().digest()))) {
          assertThat(model.state(use))
              .as("the lost %s of %s", use.role(), use.job())
              .isIn(FileState.EVICTABLE);
          assertThat(reviewed.get(use.file()))
              .as("the evicted %s", use.file())
              .isIn(capacity == PLENTY ? FileState.DISPOSABLE : FileState.EVICTABLE);
          use.job().root.hasLostFile = true;
          model.uses.remove(use);
        }
      }
    }

    private static FileAccounts accounts(Map<ClientFile, FileState> states) {
      List<FileAccounts.Account> all = new ArrayList<>();
      states.entrySet().stream()
          .collect(
              Collectors.groupingBy(
                  it -> Map.entry(it.getKey().client(), it.getValue()), Collectors.counting()))
          .forEach(
              (key, count) ->
                  all.add(new FileAccounts.Account(key.getKey(), key.getValue(), count * SIZE)));
      return new FileAccounts(all);
    }

    private long evicted() {
      return retention.usage().lost() + retention.usage().disposed();
    }

    /** The demand waits for a pass on another thread, so that this one can make that pass. */
    @Override
    public void reclaim(long wantedFree, Purpose purpose) {
      Thread demand = Thread.ofPlatform().start(() -> retention.reclaim(wantedFree, purpose));
      while (demand.isAlive() && demand.getState() != Thread.State.WAITING) {
        Thread.onSpinWait();
      }
      pass(false);
    }

    @Override
    public long evictableBytes(Purpose purpose) {
      return retention.evictableBytes(purpose);
    }

    @Override
    public long expiringBytes() {
      return retention.expiringBytes();
    }

    // The surroundings of the store

    private Instant readClock() {
      Optional.ofNullable(duringCount.poll()).ifPresent(Runnable::run);
      return now;
    }

    private DiskSpace measureDisk() {
      Optional.ofNullable(afterReview.poll()).ifPresent(Runnable::run);
      // The total only serves to set the reserve, which is half of it.
      return new DiskSpace((RESERVE + capacity - onDisk().size()) * SIZE, 2 * RESERVE * SIZE);
    }

    private List<Digest> onDisk() {
      return blobs.stream()
          .map(Blob::digest)
          .filter(it -> Files.exists(folder.root().resolve(it.hex())))
          .toList();
    }

    private <T> T any(List<T> all) {
      return all.get(random.nextInt(all.size()));
    }

    private Optional<Node> anyJob(Predicate<Node> condition) {
      List<Node> jobs = model.jobs.stream().filter(condition).toList();
      return jobs.isEmpty() ? Optional.empty() : Optional.of(any(jobs));
    }

    private Optional<Node> anyRunnableJob() {
      return anyJob(it -> !it.isOver() && it.children.isEmpty());
    }

    private Child anyChild() {
      return new Child(ECHO, file(any(blobs)), JobOptions.DEFAULTS);
    }

    private static Content file(Blob blob) {
      return Content.ofFile("a.bin", Content.BINARY, blob);
    }

    @Override
    public Optional<String> refusal(Job parent, Child child) {
      return Optional.empty();
    }

    @Override
    public JobEvent.Submitted entry(JobSpec parent, Child child) {
      return submission(parent.client(), child.payload(), parent.id(), child.options().retryOf());
    }

    @Override
    public WorkCatalog catalog() {
      return new HandlerCatalog(List.of());
    }

    @Override
    public long maxTreeBytes() {
      return Long.MAX_VALUE;
    }

    @Override
    public void stored(List<JobEvent.Submitted> children) {
      children.forEach(it -> newChildren.add(it.spec()));
    }

    @Override
    public void ended(List<JobEvent> history, @Nullable Outcome signed) {}

    @Override
    public void close() {
      store.close();
    }
  }
}
