package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.management.ThreadMXBean;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.TestPostgres;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * An application with a schedule for each of 10 000 customers, in a store that is at its limit of
 * 100 000. The test asserts counts, and prints the times.
 */
@Tag("nightly")
class ManySchedulesTest {
  private static final int CUSTOMERS = 9_999;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Copies one schedule 90 000 times for other clients. */
  private static final String COPY =
      """
      INSERT INTO ${schema}.schedules (name, client, origin, paused, version, cron, zone, every, template, payload, next_run_at, planned_at)
      WITH RECURSIVE numbers(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 90000)
      SELECT 'copy-' || n, 'other-' || (n % 9), origin, paused, version, cron, zone, every, template, payload, next_run_at, planned_at
      FROM numbers, ${schema}.schedules WHERE name = 'customer-0'
      """;

  private static final Queue<Integer> BILLED = new ConcurrentLinkedQueue<>();
  private static final AtomicInteger SECONDS = new AtomicInteger();

  private final TestApplications applications = new TestApplications();
  @TempDir private Path data;

  static class Billing {
    @JobHandler("bill")
    void bill(int customer) {
      BILLED.add(customer);
    }

    @JobHandler("mail")
    void mail() {}

    @JobHandler(value = "clock", every = "1s")
    void clock() {
      SECONDS.incrementAndGet();
    }
  }

  static class Reports {
    @JobHandler(value = "report", every = "1d")
    void report() {}
  }

  @AfterEach
  void stop() {
    applications.close();
    BILLED.clear();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void schedulesCostNothingWhileIdleAndEachFireOnceWhenDueTogether(boolean isShared)
      throws Exception {
    String url = isShared ? TestPostgres.freshUrl() : "jdbc:sqlite:" + data.resolve("store.db");
    var application = start("a", url, Billing.class);
    JobClient jobs = application.getBean(JobClient.class);
    Database database = application.getBean(Peer.class).backend().database();
    Instant began = Instant.now();
    IntStream.range(0, CUSTOMERS)
        .forEach(it -> jobs.job("bill", it).schedule("customer-" + it, Duration.ofDays(1)));
    System.out.println("Creating the schedules took " + began.until(Instant.now()));
    assertThatThrownBy(() -> jobs.job("bill", 0).schedule("more", Duration.ofDays(1)))
        .hasMessageContaining("10000 schedules per client and 100000 in total");
    database.writer().submit(rows -> rows.execute(database.sql(COPY))).join();

    assertIdle();

    if (isShared) {
      // A scheduled method that is new in a release is not refused.
      var _ = start("b", url, Billing.class, Reports.class);
    }
    String makeDue =
        "UPDATE ${schema}.schedules SET next_run_at = :now WHERE name LIKE 'customer-%'";
    Instant due = Instant.now();
    database.writer().submit(rows -> rows.execute(database.sql(makeDue).with("now", due))).join();
    List<Duration> mails = new ArrayList<>();
    while (BILLED.size() < CUSTOMERS
        && Instant.now().isBefore(due.plus(PATIENCE.multipliedBy(3)))) {
      Instant submitted = Instant.now();
      var _ = jobs.await(jobs.submit("mail", null), PATIENCE);
      mails.add(submitted.until(Instant.now()));
    }
    mails.sort(null);
    System.out.printf(
        "All had run after %s. Meanwhile %s other jobs took %s in the median, and at most %s%n",
        due.until(Instant.now()), mails.size(), mails.get(mails.size() / 2), mails.getLast());

    assertThat(BILLED).hasSize(CUSTOMERS).doesNotHaveDuplicates();
    assertThat(jobs.select().type("bill").stream()).hasSize(CUSTOMERS);
  }

  /** Reading all schedules once would allocate several hundred megabytes. */
  private static void assertIdle() {
    long bytes = -sumOfBackgroundTasks(THREADS::getThreadAllocatedBytes);
    long nanos = -sumOfBackgroundTasks(THREADS::getThreadCpuTime);
    int end = SECONDS.get() + 12;
    await().atMost(PATIENCE).until(() -> SECONDS.get() >= end);
    bytes += sumOfBackgroundTasks(THREADS::getThreadAllocatedBytes);
    nanos += sumOfBackgroundTasks(THREADS::getThreadCpuTime);
    System.out.printf("Twelve idle seconds cost %s and %s bytes%n", Duration.ofNanos(nanos), bytes);

    assertThat(bytes).isBetween(1L, 20L << 20);
  }

  private static long sumOfBackgroundTasks(LongUnaryOperator figure) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(it -> it.getName().matches("grapevine-(schedules|handlers)"))
        .mapToLong(it -> figure.applyAsLong(it.threadId()))
        .sum();
  }

  private ConfigurableApplicationContext start(String folder, String url, Class<?>... beans) {
    return applications.start(
        TestApplications.instance(data.resolve(folder), "", "grapevine.storage.url=" + url), beans);
  }
}
