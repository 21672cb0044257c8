package io.grapevine.scheduler;

import static io.grapevine.scheduler.SchedulerFixture.SECOND;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.testing.JobSamples.receipt;
import static io.grapevine.testing.JobSamples.spec;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.batch.ItemResult;
import io.grapevine.job.data.Bytes;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.scheduler.SchedulerFixture.Machine;
import io.grapevine.testing.Settings;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A worker has a share of a long-running type, with the items 1 to 4. */
class NarrowedShareTest {
  private static final JobId SHARE = job(2);
  private static final AttemptId FIRST = new AttemptId(SHARE, 1);
  private static final Duration MINUTES = Duration.ofMinutes(2);

  private final SchedulerFixture fixture = new SchedulerFixture();
  private final Machine worker = fixture.worker(1, 1, Duration.ofHours(1));

  @BeforeEach
  void start() {
    List<BatchItem> items =
        IntStream.rangeClosed(1, 4)
            .mapToObj(item -> new BatchItem(item, 1, Bytes.wrap(new byte[] {'1'})))
            .toList();
    JobOptions options =
        spec(2, 3, Delivery.AT_LEAST_ONCE).options().toBuilder()
            .timeout(Duration.ofDays(1))
            .build();
    fixture.submit(
        new JobSpec(SHARE, Settings.LONG_RUNNING, ShareFormat.encode(items), options, job(1), "a"));
    fixture.run(Duration.ofMillis(300));
    assertThat(fixture.started).containsExactly(FIRST);
  }

  @Test
  void shareIsNarrowedWhenItsLastItemHasProvedLong() {
    Bytes lines = sendAhead(done(1), done(2), done(3));
    assertThat(entries()).isEmpty();

    fixture.run(SECOND.multipliedBy(5));

    assertThat(entries()).extracting(JobEvent.Narrowed::item).containsExactly(4);
    assertThat(entries().getFirst().lines()).isEqualTo(lines);
    assertThat(payloads()).hasSize(1);
  }

  @Test
  void nextWorkerGetsOnlyTheItemThatWasUnderWay() {
    Bytes lines = sendAhead(done(1));

    fixture.lose(worker);
    fixture.worker(2, 1, Duration.ofHours(1));
    fixture.run(MINUTES);

    assertThat(entries()).extracting(JobEvent.Narrowed::lines).containsExactly(lines);
    assertThat(payloads()).containsExactly(List.of(1, 2, 3, 4), List.of(2));
  }

  @Test
  void shareStaysWholeThroughAGapInTheNetwork() {
    sendAhead(done(1));

    fixture.disconnect(worker);
    fixture.run(MINUTES);
    fixture.reconnect(worker);
    fixture.run(MINUTES);

    assertThat(entries()).isEmpty();
    assertThat(fixture.started).containsExactly(FIRST);
  }

  @Test
  void shareThatLostItsWorkerAfterItsLastItemDoesNotRunAgain() {
    sendAhead(done(1), done(2), done(3), done(4));

    fixture.lose(worker);
    fixture.worker(2, 1, Duration.ofHours(1));
    fixture.run(MINUTES);

    assertThat(fixture.outcome(2)).isPresent();
    assertThat(fixture.started).containsExactly(FIRST);
  }

  @Test
  void linesAreKeptIfTheWorkerHasForgottenThem() {
    Bytes lines = sendAhead(done(1), done(2));
    fixture.news(new AttemptEvent.ConnectionLost(FIRST, "reset"));
    fixture.run(SECOND);

    Content result = ShareFormat.result(lines(done(1)));
    fixture.news(
        new AttemptEvent.ResultReceived(
            FIRST, result, receipt(FIRST, SchedulerFixture.SELF, peer(1), result), SECOND));

    assertThat(entries()).extracting(JobEvent.Narrowed::lines).containsExactly(lines);
    assertThat(fixture.outcome(2)).isPresent();
  }

  @Test
  void shareStaysNarrowedAfterARestartOfItsRequester() {
    sendAhead(
        done(1), ItemResult.deferred(3, Duration.ZERO), ItemResult.deferred(4, Duration.ZERO));
    fixture.run(SECOND.multipliedBy(5));

    SchedulerFixture next = new SchedulerFixture();
    next.worker(2, 1, Duration.ofHours(1));
    next.handle(new SchedulerEvent.Recovered(fixture.journal.getOrDefault(SHARE, List.of())));
    next.run(MINUTES);

    assertThat(payloads(next)).containsExactly(List.of(2));
    assertThat(next.journal.get(SHARE)).noneMatch(JobEvent.Narrowed.class::isInstance);
  }

  private static ItemResult done(int item) {
    return ItemResult.succeeded(item, content("x"));
  }

  private static Bytes lines(ItemResult... lines) {
    String all = Stream.of(lines).map(it -> it.text().text() + "\n").collect(Collectors.joining());
    return Bytes.wrap(all.getBytes(UTF_8));
  }

  private Bytes sendAhead(ItemResult... lines) {
    fixture.news(new AttemptEvent.LinesReceived(FIRST, lines(lines)));
    return lines(lines);
  }

  private List<JobEvent.Narrowed> entries() {
    return fixture.journal.getOrDefault(SHARE, List.of()).stream()
        .filter(JobEvent.Narrowed.class::isInstance)
        .map(JobEvent.Narrowed.class::cast)
        .toList();
  }

  private List<List<Integer>> payloads() {
    return payloads(fixture);
  }

  /** The items of each payload that was sent. */
  private static List<List<Integer>> payloads(SchedulerFixture of) {
    return of.effects.stream()
        .filter(SchedulerEffect.SendPayload.class::isInstance)
        .map(sent -> ShareFormat.decode(((SchedulerEffect.SendPayload) sent).payload()))
        .map(items -> items.stream().map(BatchItem::number).toList())
        .toList();
  }
}
