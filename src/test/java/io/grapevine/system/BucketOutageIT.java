package io.grapevine.system;

import static io.grapevine.testing.Deployment.PATIENCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.TestBucket;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Deployment;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.Environment;

/**
 * A requester whose bucket fails. It does the jobs of the type "own" itself, and a worker without a
 * bucket does those of the type "remote". Every job has one attempt and is delivered at most once,
 * so it succeeds only if the outage has cost it nothing.
 */
@ParameterizedClass
@ValueSource(strings = {"SQLite", "PostgreSQL"})
@SuppressWarnings("NullAway.Init") // JUnit calls startPeers first.
class BucketOutageIT {
  private static final String KEY = "ann-0123456789abcdefgh";
  private static final String OWN = "own";
  private static final List<WorkType> TYPES = List.of(new WorkType(OWN), new WorkType("remote"));
  private static final JobOptions ONCE =
      JobOptions.builder().maxAttempts(1).delivery(Delivery.AT_MOST_ONCE).build();
  private static final int LARGE = 200_000;

  /** The result for each payload that has not run yet. */
  private static final Map<Digest, Content> ANSWERS = new ConcurrentHashMap<>();

  private static TestBucket bucket;
  private static Deployment peers;
  @Parameter String database;

  static class Handler implements WorkHandler {
    private final WorkType type;

    Handler(Environment settings) {
      type = new WorkType(settings.getRequiredProperty("grapevine.name"));
    }

    @Override
    public WorkType type() {
      return type;
    }

    @Override
    public int concurrency() {
      return 8;
    }

    @Override
    public WorkResult run(WorkContext job) {
      job.payload().blobs().forEach(blob -> blob.bytes().array());
      Digest payload = Digest.of(job.payload().bytes().array());
      return new WorkResult(requireNonNull(ANSWERS.remove(payload), "The job has run twice."));
    }
  }

  @BeforeParameterizedClassInvocation
  static void startPeers(String database, @TempDir Path data) {
    String url =
        database.equals("SQLite")
            ? "jdbc:sqlite:" + data.resolve("store.db")
            : TestPostgres.freshUrl();
    bucket = new TestBucket();
    peers = new Deployment(data);
    String handler = "--spring.main.sources=" + Handler.class.getName();
    peers.start(
        OWN,
        url,
        List.of(
            handler,
            "--grapevine.storage.bucket=" + bucket.url(),
            "--grapevine.access.keys.ann.key=" + KEY,
            "--grapevine.access.keys.ann.right=submit"));
    peers.start("remote", "memory", List.of(handler));
  }

  @AfterParameterizedClassInvocation
  static void stopPeers() throws IOException {
    if (peers != null) {
      peers.close();
      bucket.close();
    }
  }

  @AfterEach
  void recover() {
    bucket.recover();
    await().atMost(PATIENCE).until(() -> store().files().outage().isEmpty());
  }

  @Test
  void jobsWithFilesInTheirPayloadsWait() {
    assertJobsWait(bucket::refuse, Duration.ZERO, BucketOutageIT::withPayloads);
  }

  @Test
  void jobsWithFilesInTheirResultsWait() {
    assertJobsWait(bucket::refuse, Duration.ZERO, BucketOutageIT::withResults);
  }

  /** This outage outlasts the timeouts of the client, and the patience with a silent worker. */
  @Test
  @Tag("nightly")
  void jobsWithFilesWaitForABucketThatHangs() {
    assertJobsWait(
        bucket::hang,
        Duration.ofSeconds(80),
        type -> Stream.concat(withPayloads(type), withResults(type)));
  }

  @Test
  void outageIsNamedEverywhereWhileThePeerStaysReady() {
    WorkType remote = TYPES.getLast();
    Queues queues = peers.bean(OWN, Queues.class);
    queues.setPaused(remote, true);
    List<JobId> jobs =
        List.of(submit(remote, file(LARGE), json(0)), submit(remote, json(0), file(LARGE)));
    Gauge failing = peers.bean(OWN, MeterRegistry.class).get("grapevine.bucket.failing").gauge();

    bucket.refuse();
    queues.setPaused(remote, false);

    for (JobId job : jobs) {
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(peers.get(OWN, "jobs/" + job, KEY).path("waitsFor").asString(""))
                      .contains("written to the bucket"));
    }
    assertThat(failing.value()).isOne();
    assertThat(peers.get(OWN, "doctor", KEY).path("findings"))
        .anySatisfy(it -> assertThat(it.toString()).contains("ERROR", bucket.url()));
    assertThat(peers.send(to("/actuator/health/store")).body())
        .contains("OUT_OF_SERVICE", bucket.url());
    assertStatus(to("/actuator/health/readiness"), 200, 200);

    recover();
    assertThat(failing.value()).isZero();
    assertStatus(to("/actuator/health/store"), 200, 200);
    jobs.forEach(BucketOutageIT::assertSucceeds);
  }

  @Test
  void uploadsAndDownloadsGet503AndJobsCanStillBeShown() {
    WorkType type = TYPES.getFirst();
    Content result = file(LARGE);
    JobId withFiles = submit(type, file(LARGE), result);
    JobId withBodies = submit(type, json(LARGE), json(LARGE));
    Content item = json(LARGE);
    ANSWERS.put(item.digest(), json(LARGE));
    JobId batch =
        submit(
            type, Content.of(ListTypes.ITEMS, (item.bytes().text() + "\n").getBytes(UTF_8)), item);
    List.of(withFiles, withBodies, batch).forEach(BucketOutageIT::assertSucceeds);
    List<HttpRequest.Builder> transfers = new ArrayList<>();
    transfers.add(to("batches/" + batch + "/results"));
    for (JobId job : List.of(withFiles, withBodies)) {
      transfers.add(to("jobs/" + job + "/payload"));
      transfers.add(to("jobs/" + job + "/result").header("Range", "bytes=5-9"));
    }
    transfers.add(to("jobs/" + withFiles + "/files/" + Digest.of(result.bytes().array()).hex()));
    Content upload = json(LARGE);
    var body = BodyPublishers.ofByteArray(upload.bytes().array());
    transfers.add(to("files/" + upload.digest().hex()).PUT(body));
    transfers.add(to("queues/echo/jobs").header("Content-Type", "application/json").POST(body));

    bucket.refuse();

    assertThat(transfers).allSatisfy(it -> assertStatus(it, 503, 503));
    assertThat(
            List.of(
                "jobs",
                "jobs/" + withFiles,
                "jobs/" + withBodies,
                "jobs/" + batch,
                "/actuator/health/readiness"))
        .allSatisfy(path -> assertStatus(to(path), 200, 200));
    recover();
    assertThat(transfers).allSatisfy(it -> assertStatus(it, 200, 206));
  }

  private static void assertStatus(HttpRequest.Builder request, int lowest, int highest) {
    var response = peers.send(request);
    assertThat(response.statusCode())
        .as("%s: %.200s", request.build(), response.body())
        .isBetween(lowest, highest);
  }

  /** A small file travels with the manifest, and a large one on a stream of its own. */
  private static Stream<JobId> withPayloads(WorkType type) {
    FileList onlyLastInBucket =
        FileList.of(
            Stream.of(1, 2, LARGE)
                .map(size -> new FileEntry("/" + size, "a.txt", Content.BINARY, json(size).body()))
                .toList());
    String places =
        "{\"1\":null,\"2\":null,\"%d\":null,\"id\":\"%s\"}".formatted(LARGE, UUID.randomUUID());
    Content several = Content.of(Content.JSON, Blob.of(places.getBytes(UTF_8)), onlyLastInBucket);
    return Stream.of(file(20_000), file(LARGE), json(LARGE), several)
        .map(it -> submit(type, it, json(0)));
  }

  private static Stream<JobId> withResults(WorkType type) {
    Content part = file(LARGE);
    ANSWERS.put(Digest.of(part.bytes().array()), file(LARGE));
    Content tree = ChildList.of(List.of(new Child(type, part, ONCE)));
    // Of this tree, only the joined result is large enough for the bucket.
    List<Content> halves = List.of(json(0), json(0));
    halves.forEach(half -> ANSWERS.put(half.digest(), json(LARGE / 2)));
    Content joined =
        ChildList.of(halves.stream().map(half -> new Child(type, half, ONCE)).toList());
    return Stream.of(file(LARGE), tree, joined).map(it -> submit(type, json(0), it));
  }

  /** The jobs are the first to meet the outage, because they begin only after it. */
  private void assertJobsWait(
      Runnable outage, Duration length, Function<WorkType, Stream<JobId>> submitter) {
    Queues queues = peers.bean(OWN, Queues.class);
    TYPES.forEach(type -> queues.setPaused(type, true));
    List<JobId> jobs = TYPES.stream().flatMap(submitter).toList();
    outage.run();
    TYPES.forEach(type -> queues.setPaused(type, false));

    await().atMost(PATIENCE).until(() -> store().files().outage().isPresent());
    await()
        .during(length)
        .atMost(length.plus(PATIENCE))
        .until(() -> store().files().outage().isPresent());
    TYPES.forEach(type -> assertSucceeds(submit(type, json(0), json(0))));
    assertThat(jobs).allSatisfy(job -> assertThat(find(job).outcome()).isNull());

    recover();
    jobs.forEach(BucketOutageIT::assertSucceeds);
  }

  private static JobId submit(WorkType type, Content payload, Content result) {
    ANSWERS.put(Digest.of(payload.bytes().array()), result);
    JobOptions options = ONCE.toBuilder().timeout(Duration.ofHours(1)).build();
    Submission answer =
        peers.service(OWN).submit(new JobRequest(type, payload, options, "ann", null));
    return ((Submission.Accepted) answer).job().id();
  }

  private static void assertSucceeds(JobId job) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(find(job).outcome())
                    .as(() -> peers.get(OWN, "jobs/" + job, KEY).toString())
                    .isNotNull());
    assertThat(requireNonNull(find(job).outcome()).failure()).isNull();
  }

  private static Job find(JobId job) {
    return store().find(job).orElseThrow();
  }

  private static JobReader store() {
    return peers.bean(OWN, JobReader.class);
  }

  private static HttpRequest.Builder to(String path) {
    return peers.to(OWN, path, KEY);
  }

  /** A value that no store or cache has yet. */
  private static Content json(int padding) {
    return Content.of(
        Content.JSON, ("\"" + UUID.randomUUID() + "x".repeat(padding) + "\"").getBytes(UTF_8));
  }

  private static Content file(int padding) {
    return Content.ofFile("a.txt", Content.BINARY, json(padding).body());
  }
}
