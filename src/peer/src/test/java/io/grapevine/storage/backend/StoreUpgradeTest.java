package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.rows.HistoryText;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.nio.file.Path;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Payloads in the forms of earlier builds. The nightly step {@code upgrade} has real ones. */
class StoreUpgradeTest {
  private static final String COMMON = ListTypes.ITEMS + ";header=common";
  private static final WorkType SCRAPE = new WorkType("web-scrape");
  private static final JobId ID = JobSamples.job(1);
  private static final JobOptions ASKED = JobOptions.builder().maxAttempts(2).build();

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(ints = {1, 100_000})
  void commonMembersAreMergedIntoEachItemAndTheKeyMatchesTheNewForm(int length) {
    String common = "'text':'%s'".formatted("x".repeat(length));
    storeOld(JobSamples.ECHO, COMMON, "{%s}\n{'n':1.10}\n{}\n".formatted(common));

    Content merged = content(ListTypes.ITEMS, "{%s,'n':1.10}\n{%<s}\n".formatted(common));
    withStore(
        store -> {
          var _ = storageOf(store).maintenance.fileRetention().apply();
          assertThat(store.payload(ID).orElseThrow().bytes().text())
              .isEqualTo(merged.bytes().text());
          assertThat(store.find(ID).orElseThrow().spec().isBatch()).isTrue();
          assertThat(
                  store.recall(
                      key(JobSamples.ECHO, merged), StoredJobs.submitted(1).spec()::withId))
              .containsInstanceOf(Submission.Repeated.class);
          assertThat(text(store, "SELECT count(*) FROM file_uses"))
              .isEqualTo(length > 1 ? "1" : "0");
          assertThat(text(store, "SELECT content_size FROM jobs")).isEqualTo("" + merged.size());
        });
  }

  @Test
  void keyOfAClientThatWritesSpacesMatchesTheNewFormToo() {
    storeOld(JobSamples.ECHO, COMMON, "{'a': 1}\n{'n': 2}\n");

    var repeated = key(JobSamples.ECHO, content(ListTypes.ITEMS, "{'a': 1, 'n': 2}\n"));
    withStore(
        store ->
            assertThat(store.recall(repeated, StoredJobs.submitted(1).spec()::withId))
                .containsInstanceOf(Submission.Repeated.class));
  }

  @Test
  void halfExpandedBatchContinuesWithItsNextItem() {
    storeOld(
        JobSamples.ECHO,
        COMMON,
        "{'a':1}\n{'n':1}\n{'n':2}\n",
        "UPDATE fan_outs SET state = '{\"made\":1,\"offset\":16}'");

    withStore(
        store ->
            assertThat(text(store, "SELECT state FROM fan_outs"))
                .isEqualTo("{\"made\":1,\"offset\":%s}", "{'a':1,'n':1}\n".length()));
  }

  @Test
  void batchThatAnEarlierUpgradeHasFailedCanBeRetried() {
    storeOld(
        JobSamples.ECHO,
        COMMON,
        "{'a':1}\n{}\n",
        "UPDATE fan_outs SET unusable = 1, state = '{\"x\":\"no longer support common members\"}'");

    withStore(store -> assertThat(store.series().hasUnusableList(ID)).isFalse());
  }

  @ParameterizedTest
  @ValueSource(strings = {"UPDATE submissions SET payload_type = NULL", "DELETE FROM file_uses"})
  void batchThatHasLostItsItemsIsStillABatch(String loss) {
    storeOld(JobSamples.ECHO, COMMON, "{'a':'%s'}\n{}\n".formatted("x".repeat(100_000)), loss);

    withStore(store -> assertThat(store.find(ID).orElseThrow().spec().isBatch()).isTrue());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          application/json     | {'url':'a','render':false} | {'url':'a'}
          application/x-ndjson | {'url':'a','render':false} | {'url':'a'}
          application/json     | {'url':'a', 'render':true} | {'url':'a', 'render':true}
          application/json     | not JSON                   | not JSON
          """)
  void scrapeLosesOnlyAnOptionThatTurnsRenderingOff(String mediaType, String old, String next) {
    storeOld(SCRAPE, mediaType, old);

    withStore(
        store ->
            assertThat(store.payload(ID).orElseThrow().bytes().text().strip())
                .isEqualTo(next.replace('\'', '"')));
  }

  @Test
  void scheduleOfScrapesLosesThatOptionToo() {
    Schedule.Id name = new Schedule.Id("nightly", "ada");
    var template = submitted(SCRAPE, content(Content.JSON, "{'render':false,'url':'a'}"));
    Cron cron = new Cron("0 3 * * *", ZoneOffset.UTC);
    withStore(
        store ->
            storageOf(store)
                .schedules()
                .put(name, Schedule.Origin.CLIENT, cron, template, JobSamples.START, null));

    withStore(
        store ->
            assertThat(storageOf(store).schedules().find(name).map(Schedule::definition))
                .map(it -> it.job().payload())
                .contains(content(Content.JSON, "{'url':'a'}")));
  }

  /** Stores a job as an earlier build did, and lists it as the migration does. */
  private void storeOld(WorkType type, String mediaType, String payload, String... changes) {
    Content old = content(mediaType, payload);
    withStore(
        store -> {
          Content kept =
              store.keep(ID, content(mediaType.replace(COMMON, ListTypes.ITEMS), payload));
          Intakes.enqueue(store, submitted(type, kept), key(type, old)).join();
          String line = HistoryText.line(0, submitted(type, old));
          List<String> all = new ArrayList<>();
          all.add("INSERT INTO conversions SELECT id FROM jobs");
          all.add("UPDATE submissions SET payload_type = '%s'".formatted(mediaType));
          all.addAll(List.of(changes));
          Database database = storageOf(store).database();
          all.forEach(change -> database.call(rows -> rows.execute(TestSql.of(rows, change))));
          database.call(
              rows ->
                  rows.execute(
                      database
                          .sql("UPDATE submissions SET submission = :line")
                          .with("line", line)));
        });
  }

  private static JobRequest.Key key(WorkType type, Content payload) {
    return new JobRequest(type, payload, ASKED, "ada", "order-7").key().orElseThrow();
  }

  private static JobEvent.Submitted submitted(WorkType type, Content payload) {
    JobOptions completed = ASKED.toBuilder().timeout(JobOptions.MAX_TIMEOUT).build();
    JobSpec job = new JobSpec(ID, type, payload, completed, null, "ada");
    return new JobEvent.Submitted(ID, JobSamples.START, job, StoredJobs.SELF);
  }

  private static Content content(String mediaType, String text) {
    return Content.of(mediaType, text.replace('\'', '"').getBytes(UTF_8));
  }

  private static String text(SqlJobStore store, String query) {
    return TestSql.reads(storageOf(store).database()).sql(query).query(String.class).single();
  }

  private void withStore(Consumer<SqlJobStore> use) {
    try (Database database = Database.open(DatabaseConfig.of(StoreDump.url(folder)));
        SqlJobStore store =
            JobStores.open(
                database,
                StoredJobs.SELF,
                StoredJobs.CONFIG,
                InstantSource.fixed(JobSamples.START))) {
      use.accept(store);
    }
  }
}
