package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.storage.sql.TestBucket;
import io.grapevine.storage.sql.TestPostgres;
import io.grapevine.testing.Programs;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;

/** How an application starts with a bucket that is right, wrong or down. */
@Tag("slow")
class BucketStartTest {
  private static final String LARGE = "x".repeat(200_000);

  @AutoClose private final TestBucket bucket = new TestBucket();
  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wrongSettingsFailTheFirstStart(boolean isPostgres) {
    String store = store(isPostgres);
    assertRefused(
        store, bucket.url().replace(TestBucket.NAME, "misspelt"), "bucket does not exist");
    for (String url :
        List.of(
            "files",
            "s3://",
            "https://host",
            "s3://a/../b",
            "https://ann:hidden@host/a",
            "http://[/a",
            "http://host:port/a")) {
      assertRefused(store, url, "must look like s3://BUCKET/PREFIX");
    }
    assertRefused("memory", bucket.url(), "A temporary store");
    bucket.refuse();
    assertRefused(store, bucket.url(), "Check grapevine.storage.bucket");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void storeWithFilesRestartsInAnOutageButNotWithOtherSettings(boolean isPostgres)
      throws Exception {
    String store = store(isPostgres);
    JobId job;
    try (var application = start(store, bucket.url())) {
      JobClient jobs = application.getBean(JobClient.class);
      job = jobs.submit("echo", LARGE);
      assertThat(result(jobs, job)).isEqualTo(LARGE);
    }

    assertRefused(store, null, "has files in a bucket. Set grapevine.storage.bucket.");
    assertRefused(
        store, bucket.url() + "empty", "Copy all objects with that prefix into this bucket.");
    System.setProperty(TestBucket.SECRET_PROPERTY, "hidden");
    try {
      assertRefused(store, bucket.url(), "Status Code: 403");
    } finally {
      System.setProperty(TestBucket.SECRET_PROPERTY, TestBucket.SECRET);
    }

    bucket.refuse();
    try (var application = start(store, bucket.url())) {
      JobClient jobs = application.getBean(JobClient.class);
      assertThat(result(jobs, jobs.submit("echo", "small"))).isEqualTo("small");
      bucket.recover();
      await()
          .atMost(TestApplications.PATIENCE)
          .until(() -> application.getBean(JobReader.class).files().outage().isEmpty());
      assertThat(result(jobs, job)).isEqualTo(LARGE);
    }
  }

  @Test
  void applicationNeedsTheSdkOnlyForABucket() {
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
            .filter(entry -> !entry.contains("awssdk"))
            .collect(Collectors.joining(File.pathSeparator));

    String output =
        Programs.run(
            folder, Programs.java("-cp", classPath, WithoutSdk.class.getName(), store(true)));

    assertThat(output).contains("The job has run.");
  }

  /** Runs on PostgreSQL, whose files pass through the same class as those in a bucket. */
  static final class WithoutSdk {
    private WithoutSdk() {}

    public static void main(String[] arguments) throws Exception {
      List<String> settings = settings(Path.of("").toAbsolutePath(), arguments[0]);
      try (var applications = new TestApplications()) {
        JobClient jobs = applications.start(settings).getBean(JobClient.class);
        assertThat(result(jobs, jobs.submit("echo", LARGE))).isEqualTo(LARGE);
        System.out.println("The job has run.");
      }
      settings.add("grapevine.storage.bucket=http://127.0.0.1/files");
      assertThatThrownBy(() -> new TestApplications().start(settings))
          .hasStackTraceContaining("needs the library software.amazon.awssdk:s3");
    }
  }

  private static String result(JobClient jobs, JobId job) throws Exception {
    return jobs.await(job, TestApplications.PATIENCE).as(String.class);
  }

  private void assertRefused(String store, @Nullable String url, String advice) {
    assertThatThrownBy(() -> start(store, url).close(), "%s", url)
        .hasMessageContaining(advice)
        .hasMessageNotContaining("hidden");
  }

  private String store(boolean isPostgres) {
    return isPostgres ? TestPostgres.freshUrl() : "jdbc:sqlite:" + folder.resolve("store.db");
  }

  private ConfigurableApplicationContext start(String store, @Nullable String url) {
    List<String> settings = settings(folder, store);
    if (url != null) {
      settings.add("grapevine.storage.bucket=" + url);
    }
    return new TestApplications().start(settings);
  }

  private static List<String> settings(Path folder, String store) {
    return TestApplications.instance(folder, store, "grapevine.storage.url=" + store);
  }
}
