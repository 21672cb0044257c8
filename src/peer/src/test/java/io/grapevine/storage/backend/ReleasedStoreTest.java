package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.queue.Queues.Earnings;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.store.EventCodec;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.files.FileFolder;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.ledger.Payee;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.queue.Lanes;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.parents.ParentStep;
import io.grapevine.storage.rows.JobTables;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Fixtures;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import io.grapevine.work.runner.HandlerCatalog;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.CsvSource;

/** Every later build must read the store of each released schema, so their dumps never change. */
@ParameterizedClass
@CsvSource({"store-0.1.sql, 1", "store-schema-2.sql, 2"})
class ReleasedStoreTest {
  private static final Path DUMPS =
      Path.of("src/peer/src/test/resources/io/grapevine/storage/backend");
  private static final Schedule.Id NIGHTLY = new Schedule.Id("nightly", "ada");
  private static final Content RESULT = JobSamples.content("done");
  private static final JobEvent.Submitted WAITING =
      StoredJobs.submitted(
          3, "ada", options -> options.workers(Set.of(JobSamples.peer(5), JobSamples.peer(6))));

  private static final JobId PARENT = JobSamples.job(10);

  private static final String CHILDREN =
      """
      {"type":"echo","payload":11}
      {"type":"echo","payload":12}
      """;

  private static final JobId PARENT_WITH_FILES = JobSamples.job(20);

  /** The file that all children of that parent share. It has two pieces, and so two checksums. */
  private static final String LOGO = "\0".repeat(StoreDump.ZERO_RUN) + "logo";

  private final int schema;

  private final String url;

  ReleasedStoreTest(String file, int schema, @TempDir Path recording, @TempDir Path folder)
      throws Exception {
    this.schema = schema;
    String dump = Fixtures.read(DUMPS.resolve(file), () -> record(recording));
    StoreDump.restore(dump, folder);
    url = StoreDump.url(folder);
  }

  @Test
  void storeIsRead() {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      assertThat(store.result(JobSamples.job(1))).contains(RESULT);
      assertThat(store.history(JobSamples.job(5)))
          .containsSequence(StoredJobs.rewarded(5, RESULT, 7));
      assertThat(storageOf(store).queues().rewards(null))
          .containsExactly(
              new Earnings(
                  schema == 1 ? "1970-01" : JobSamples.START.toString().substring(0, 7),
                  Payee.machine(JobSamples.peer(5)),
                  7,
                  null));
      assertThat(storageOf(store).queues().all().values())
          .extracting(Queues.State::reward)
          .containsExactly(7L);
      assertThat(store.unfinished()).containsExactly(List.of(StoredJobs.submitted(2), award(2)));
      assertThat(store.payload(WAITING.job())).contains(WAITING.spec().payload());
      assertThat(
              TestSql.reads(database)
                  .sql("SELECT lane FROM jobs WHERE waits_for = 'WORKER' AND parent IS NULL")
                  .query(Long.class)
                  .single())
          .isEqualTo(Lanes.of(WAITING.spec()));
      assertThat(storageOf(store).schedules().find(NIGHTLY).orElseThrow().definition()).isNotNull();
    }
  }

  @Test
  void idempotencyKeyRecallsItsJobOnlyForAnIdenticalRequest() {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      // The recorded requests had the option readers, which no request can have any more.
      var recorded =
          new JobRequest.Key(
              order().key().orElseThrow().value(),
              new Digest(
                  schema == 1
                      ? "5427634f7f7e42d36e981c06f5834139593183fd322d030c641ca5e55431e542"
                      : "3254dffd7fb3f62a8b2efcd4276f888f85673fec95099b54369fe427ec6406b5"));
      assertThat(store.recall(recorded, id -> spec(order(), id)).orElseThrow())
          .isEqualTo(new Submission.Repeated(store.find(JobSamples.job(6)).orElseThrow()));
      assertThat(recall(store, order())).isEqualTo(new Submission.KeyConflict(JobSamples.job(6)));
    }
  }

  @Test
  void cancellationByAPredecessorIsRecognisedFromItsStoredText() throws SQLException {
    try (var old = DriverManager.getConnection(url);
        var link = old.prepareStatement("INSERT INTO job_links VALUES (?, ?)");
        var cancel = old.prepareStatement("UPDATE jobs SET cancellation = ? WHERE id = ?")) {
      for (int job : List.of(5, 6)) {
        link.setBytes(1, Columns.id(JobSamples.job(1)));
        link.setBytes(2, Columns.id(JobSamples.job(job)));
        link.executeUpdate();
        cancel.setString(
            1,
            job == 5
                ? "Too late."
                : "No.\nThe job was cancelled, because its predecessor 1 ended as FAILED.");
        cancel.setBytes(2, Columns.id(JobSamples.job(job)));
        cancel.executeUpdate();
      }
    }
    try (Database database = Database.open(DatabaseConfig.of(url))) {
      assertThat(
              TestSql.reads(database)
                  .sql("SELECT id FROM jobs WHERE cancelled_by_predecessor = 1")
                  .query(JobTables::id)
                  .list())
          .contains(JobSamples.job(6))
          .doesNotContain(JobSamples.job(5));
    }
  }

  @Test
  void formerReaderNoLongerSeesTheJob() {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      Job shared = store.find(JobSamples.job(6)).orElseThrow();

      assertThat(Caller.named("ben").mayUse(shared.spec())).isFalse();
      assertThat(store.list(JobQuery.builder(100).caller(Caller.named("ben")).build()).jobs())
          .isEmpty();
      assertThat(store.list(JobQuery.builder(100).caller(Caller.named("ada")).build()).jobs())
          .extracting(Job::id)
          .contains(shared.id());
    }
  }

  @Test
  void jobAndScheduleIgnoreTheirRemovedOptions() throws SQLException {
    String removed =
        "\"readers\":[{\"name\":\"ben\"}],\"policy\":\"FAIR\",\"preferredWorker\":\"%s\","
            .formatted(JobSamples.peer(5));
    UnaryOperator<String> add = event -> event.replace("\"priority\"", removed + "\"priority\"");
    rewriteSubmission(WAITING.job(), add);
    try (var old = DriverManager.getConnection(url);
        var update = old.prepareStatement("UPDATE schedules SET template = ?")) {
      update.setString(1, add.apply(EventCodec.encode(StoredJobs.submitted(4))));
      update.executeUpdate();
    }

    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      assertThat(store.find(WAITING.job()).orElseThrow().spec().options())
          .isEqualTo(WAITING.spec().options());
      Schedule schedule = storageOf(store).schedules().find(NIGHTLY).orElseThrow();
      assertThat(requireNonNull(schedule.definition()).job())
          .isEqualTo(StoredJobs.submitted(4).spec());
    }
  }

  /** Changes a job's stored submission before the migration, and renews its checksum. */
  private void rewriteSubmission(JobId job, UnaryOperator<String> change) throws SQLException {
    try (var old = DriverManager.getConnection(url);
        var select = old.prepareStatement("SELECT submission FROM submissions WHERE job = ?");
        var update = old.prepareStatement("UPDATE submissions SET submission = ? WHERE job = ?")) {
      select.setBytes(1, Columns.id(job));
      try (var row = select.executeQuery()) {
        assertThat(row.next()).isTrue();
        String line = row.getString(1).strip();
        update.setString(1, StoredJobs.line(0, change.apply(line.substring(line.indexOf('{')))));
      }
      update.setBytes(2, Columns.id(job));
      update.executeUpdate();
    }
  }

  @Test
  void halfDoneTreeContinuesToItsEnd() throws IOException {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      assertThat(store.trees().counts(PARENT)).isEqualTo(new JobTrees.Counts(2, 0, 1, 0, null));

      runChild(store, own(store), 12, payload -> payload);

      assertThat(store.find(PARENT).map(Job::status)).contains(JobStatus.SUCCEEDED);
      assertThat(store.result(PARENT).orElseThrow().bytes().text()).isEqualTo("[11,12]");
    }
  }

  @Test
  void halfDoneTreeOfFilesContinuesToItsEnd() throws IOException {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      // Retention must recognise the old files as needed.
      var _ = storageOf(store).maintenance.fileRetention().apply();
      assertThat(store.trees().counts(PARENT_WITH_FILES).succeeded()).isEqualTo(1);
      assertThat(store.payload(JobSamples.job(22)).orElseThrow().files())
          .extracting(FileEntry::name)
          .containsExactly("logo.txt", "part.txt");

      RecordingOwner owner = own(store);
      runChild(store, owner, 22, ReleasedStoreTest::concatenate);
      runChild(store, owner, 23, ReleasedStoreTest::concatenate);

      assertThat(store.find(PARENT_WITH_FILES).map(Job::status)).contains(JobStatus.SUCCEEDED);
      Content result = store.result(PARENT_WITH_FILES).orElseThrow();
      assertThat(result.bytes().text().replace(LOGO, "LOGO"))
          .isEqualTo("LOGO one LOGO two credits");
    }
  }

  @Test
  void filesAreCountedAndOnlyTheOneNoLongerNeededIsDeleted() {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      var _ = storageOf(store).maintenance.fileRetention().apply();

      assertThat(List.of(LOGO, "one", LOGO + " one", "two", "credits"))
          .filteredOn(text -> !database.blobs().contains(blob(text).digest(), text.length()))
          .containsExactly("one");
      assertThat(store.files().neededBytes("eve"))
          .isEqualTo(2L * LOGO.length() + " one".length() + 2L * FileFolder.MIN_FILE_BYTES);
    }
  }

  /** The work of the tree of files, which joins the files of a payload into one. */
  private static Content concatenate(Content payload) {
    List<String> texts = payload.files().stream().map(it -> it.blob().bytes().text()).toList();
    return Content.ofFile("all.txt", "text/plain", blob(String.join(" ", texts)));
  }

  /** Two children share a file, and the last step has a file besides their results. */
  private static Content childrenWithFiles() {
    FileEntry logo = file("logo", LOGO);
    Content first = value("{\"job\":21,\"logo\":null,\"part\":null}", logo, file("part", "one"));
    Content second = value("{\"job\":22,\"logo\":null,\"part\":null}", logo, file("part", "two"));
    Content last = value("{\"job\":23,\"end\":null}", file("end", "credits"));
    return ChildList.of(
        List.of(
            new Child(JobSamples.ECHO, first, JobOptions.DEFAULTS),
            new Child(JobSamples.ECHO, second, JobOptions.DEFAULTS),
            new Child(JobSamples.ECHO, last, JobOptions.DEFAULTS, true, "parts")));
  }

  private static Content value(String body, FileEntry... files) {
    return Content.of(Content.JSON, blob(body), FileList.of(List.of(files)));
  }

  private static FileEntry file(String member, String text) {
    return new FileEntry("/" + member, member + ".txt", "text/plain", blob(text));
  }

  private static Blob blob(String text) {
    return Blob.of(text.getBytes(UTF_8));
  }

  /** A request with options of many kinds, since each of them is a part of its fingerprint. */
  private static JobRequest order() {
    JobOptions options =
        JobOptions.builder()
            .timeout(Duration.ofHours(1))
            .maxAttempts(3)
            .labels(Map.of("team", "search"))
            .priority(Priority.HIGH)
            .backoff(new BackoffPolicy(Duration.ofSeconds(1), Duration.ofMinutes(1)))
            .workers(Set.of(JobSamples.peer(6)))
            .requirements(
                new Requirements(
                    List.of(new Requirement("zone", Comparison.EQUALS, "eu")), List.of()))
            .build();
    return new JobRequest(JobSamples.ECHO, JobSamples.content("order"), options, "ada", "order-7");
  }

  private static JobSpec spec(JobRequest request, JobId id) {
    return new JobSpec(
        id, request.type(), request.payload(), request.options(), null, request.client());
  }

  private static JobEvent.Submitted submitted(JobSpec job) {
    return new JobEvent.Submitted(job.id(), JobSamples.START, job, StoredJobs.SELF);
  }

  private static Submission recall(SqlJobStore store, JobRequest request) {
    return store.recall(request.key().orElseThrow(), id -> spec(request, id)).orElseThrow();
  }

  private static RecordingOwner own(SqlJobStore store) {
    RecordingOwner owner = new RecordingOwner();
    store.own(owner);
    return owner;
  }

  /** Plays the scheduler and the worker for the next child. */
  private static void runChild(
      SqlJobStore store, RecordingOwner owner, int number, UnaryOperator<Content> work)
      throws IOException {
    JobId child = JobSamples.job(number);
    Content payload = store.payload(child).orElseThrow();
    JobSpec spec = store.find(child).orElseThrow().spec();
    long lane = Lanes.of(spec.withPayload(payload));

    store.claim(StoredJobs.claimWithoutAwards(lane, 1));
    var claimed =
        owner.await(
            SchedulerEvent.Claimed.class,
            it -> it.jobs().stream().anyMatch(job -> job.history().getFirst().job().equals(child)));
    assertThat(store.isClaimed(child)).as("%s", claimed).isTrue();
    Content result = work.apply(payload);
    store.appendAll(StoredJobs.success(number, result), result).join();
    takeStep(storageOf(store), requireNonNull(spec.parent()));
  }

  private static void takeStep(SqlBackend backend, JobId parent) throws IOException {
    ParentStep.takeStep(
        backend.parentContext(
            backend.tables.self(), new NumberedChildren(), backend.tables.clock()),
        parent,
        false);
  }

  /** Stores a job whose worker has returned this list, and makes its children. */
  private static void storeParent(SqlJobStore store, int number, String client, Content list)
      throws IOException {
    JobId parent = JobSamples.job(number);
    List<JobEvent> events = new ArrayList<>(StoredJobs.success(number, list));
    Outcome delivery = ((JobEvent.Concluded) events.removeLast()).outcome();
    events.add(
        new JobEvent.FannedOut(
            parent, JobSamples.START, delivery, requireNonNull(delivery.receipt()).envelope()));
    Intakes.admit(store, StoredJobs.submitted(number, client, options -> options), null, null)
        .join();
    store.appendAll(events, list).join();
    takeStep(storageOf(store), parent);
  }

  /** Takes the id of each child from the only number in its payload. */
  private static final class NumberedChildren implements ChildPolicy {
    @Override
    public Optional<String> refusal(Job parent, Child child) {
      return Optional.empty();
    }

    @Override
    public JobEvent.Submitted entry(JobSpec parent, Child child) {
      JobId id =
          JobSamples.job(Integer.parseInt(child.payload().bytes().text().replaceAll("\\D", "")));
      return submitted(
          new JobSpec(
              id, child.type(), child.payload(), parent.options(), parent.id(), parent.client()));
    }

    @Override
    public WorkCatalog catalog() {
      return new HandlerCatalog(List.of());
    }

    @Override
    public long maxTreeBytes() {
      return 1 << 20;
    }

    @Override
    public void stored(List<JobEvent.Submitted> children) {}

    @Override
    public void ended(List<JobEvent> history, @Nullable Outcome signed) {}
  }

  private static JobEvent.Awarded award(int number) {
    return (JobEvent.Awarded) StoredJobs.success(number, RESULT).getFirst();
  }

  private static SqlJobStore open(Database database) {
    return JobStores.open(
        database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.fixed(JobSamples.START));
  }

  private static String record(Path folder) throws IOException, SQLException {
    fill(StoreDump.url(folder));
    return "-- ReleasedStoreTest has recorded this store. It must not change after its release.\n"
        + StoreDump.of(folder);
  }

  private static void fill(String url) throws IOException {
    try (Database database = Database.open(DatabaseConfig.of(url));
        SqlJobStore store = open(database)) {
      Intakes.admit(store, StoredJobs.submitted(1), null, null).join();
      for (JobEvent event : StoredJobs.success(1, RESULT)) {
        store.append(event, event instanceof JobEvent.Concluded ? RESULT : null).join();
      }
      JobRequest order = order();
      Intakes.admit(
              store, submitted(spec(order, JobSamples.job(6))), order.key().orElseThrow(), null)
          .join();
      store.appendAll(StoredJobs.success(6, RESULT), RESULT).join();
      storeParent(store, 10, "ada", Content.of(ListTypes.CHILDREN, CHILDREN.getBytes(UTF_8)));
      RecordingOwner owner = own(store);
      runChild(store, owner, 11, payload -> payload);
      // This tree has another client, so that its children wait in a lane of their own.
      storeParent(store, 20, "eve", childrenWithFiles());
      runChild(store, owner, 21, ReleasedStoreTest::concatenate);
      var _ = storageOf(store).maintenance.fileRetention().apply();
      store.release(List.of(JobSamples.job(1)));
      storageOf(store).queues().setReward(JobSamples.ECHO, 7);
      Intakes.admit(store, StoredJobs.submitted(5), null, award(5)).join();
      store.appendAll(StoredJobs.rewarded(5, RESULT, 7), RESULT).join();
      Intakes.admit(store, StoredJobs.submitted(2), null, award(2)).join();
      Intakes.enqueue(store, WAITING, null).join();
      storageOf(store)
          .schedules()
          .put(
              NIGHTLY,
              Schedule.Origin.CLIENT,
              new Cron("0 3 * * *", ZoneOffset.UTC),
              StoredJobs.submitted(4),
              JobSamples.START,
              null);
    }
  }
}
