package io.grapevine.storage.rows;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Concurrency;
import io.grapevine.job.Contact;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.job.selection.ScoredBid;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.sql.StoreException;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Fixtures;
import io.grapevine.testing.JobSamples;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class EventCodecTest {
  private static final Path FILE =
      Path.of("src/peer/src/test/resources/io/grapevine/storage/rows/events.jsonl");
  private static final AttemptId ATTEMPT = new AttemptId(job(7), 3);

  @Test
  void decodedEventEqualsTheEncodedOne() {
    List<Class<?>> kinds = new ArrayList<>();
    for (JobEvent event : samples()) {
      kinds.add(event.getClass());
      assertThat(HistoryText.read(EventCodec.VERSION, HistoryText.line(0, event), 1))
          .containsExactly(event);
    }
    assertThat(kinds).contains(JobEvent.class.getPermittedSubclasses());
  }

  /** The file holds events in their stored form, so that no change of that form goes unnoticed. */
  @Test
  void storedEventsAreDecoded() throws Exception {
    String stored =
        Fixtures.read(
            FILE,
            () -> samples().stream().map(EventCodec::encode).collect(joining("\n", "", "\n")));

    assertThat(stored.lines().map(EventCodec::decode)).containsExactlyElementsOf(samples());
  }

  @Test
  void storedEventsOfTheSecondSchemaAreDecoded() throws Exception {
    // The stored job also has the removed option readers.
    JobSpec job =
        new JobSpec(job(7), JobSamples.ECHO, spec().payload(), JobSamples.OPTIONS, null, "ada");
    Failure noRoom =
        Failure.transientFailure(
            FailureCode.DEFERRED,
            "the disk of this peer has no room for further results, until finished jobs are"
                + " released, deleted or an hour old");
    List<JobEvent> events =
        List.of(
            new JobEvent.Submitted(job(7), START, job, peer(1)),
            new JobEvent.AttemptEnded(
                job(7), START, ATTEMPT, AttemptEnd.HANDED_BACK, "no room", noRoom));

    String stored =
        Fixtures.read(
            FILE.resolveSibling("events-schema-2.jsonl"),
            () -> events.stream().map(EventCodec::encode).collect(joining("\n", "", "\n")));

    assertThat(stored.lines().map(EventCodec::decode)).containsExactlyElementsOf(events);
  }

  @Test
  void awardWithAReasonOfAnotherVersionIsDecodedWithoutOne() {
    String current = EventCodec.encode(samples().get(2));
    String stored = current.replaceFirst("}$", ",\"reason\":\"%s\"}");

    assertThat(EventCodec.decode(stored.formatted("PREFERRED"))).isEqualTo(samples().get(2));
    assertThat(EventCodec.decode(stored.formatted("CHEAPEST"))).isEqualTo(samples().get(2));
    assertThat(((JobEvent.Awarded) EventCodec.decode(stored.formatted("SOONEST"))).reason())
        .isEqualTo(ChoiceReason.SOONEST);
  }

  @Test
  void tokenIsStoredButIsInNoTextForALog() {
    AwardToken token = new AwardToken(1_234_567_890_123L, 9_876_543_210_987L);
    var award =
        new JobEvent.Awarded(
            job(7),
            START,
            new AttemptId(job(7), 1),
            peer(2),
            ReservationId.NONE,
            token,
            JobSamples.SLOT_ORIGIN,
            List.of(),
            false,
            ChoiceReason.LEAST_LOADED);
    Job job = Job.of(List.of(StoredJobs.submitted(7), award));

    assertThat(EventCodec.decode(EventCodec.encode(award))).isEqualTo(award);
    String texts = List.of(token, award, job, new AwardCredential(peer(1), token, 0)).toString();
    for (long half : List.of(token.high(), token.low())) {
      assertThat(texts).doesNotContain(Long.toString(half), Long.toHexString(half));
    }
  }

  @Test
  void receiptIsEncodedWithoutItsEnvelope() {
    Outcome outcome = CoordinationSamples.succeeded(job(8), peer(2), JobSamples.content("done"));
    var end = new JobEvent.Concluded(job(8), START, outcome);
    Receipt signed = requireNonNull(end.outcome().receipt());

    var decoded = (JobEvent.Concluded) EventCodec.decode(EventCodec.encode(end));

    assertThat(signed.envelope().array()).isNotEmpty();
    assertThat(decoded.outcome().receipt()).isEqualTo(signed);
    assertThat(requireNonNull(decoded.outcome().receipt()).envelope().array()).isEmpty();
  }

  @Test
  void payloadIsEncodedWithoutItsBytes() {
    String encoded = EventCodec.encode(samples().getFirst());
    assertThat(encoded).contains("text/plain").doesNotContain("bytes");
  }

  @Test
  void unknownVersionsAndDamagedTextsAreRefused() {
    assertThatThrownBy(() -> HistoryText.read(99, "{}", 1))
        .isInstanceOf(StoreException.class)
        .hasMessageContaining("version 99")
        .hasMessageContaining("newer");
    for (String damaged : List.of("", "{}", "[]", "null", "{\"kind\":\"RESUMED\",\"job\":\"x\"}")) {

      assertThatThrownBy(() -> HistoryText.read(1, StoredJobs.line(0, damaged), 1))
          .as(damaged)
          .isInstanceOf(DamagedJobException.class);
    }
  }

  private static List<JobEvent> samples() {
    List<JobEvent> all = new ArrayList<>();
    all.add(new JobEvent.Submitted(job(7), START.plusNanos(1), spec(), peer(1)));
    all.add(new JobEvent.Resumed(job(7), START, peer(2)));
    all.add(
        new JobEvent.Awarded(
            job(7),
            START,
            ATTEMPT,
            peer(3),
            new ReservationId(42),
            JobSamples.TOKEN,
            JobSamples.SLOT_ORIGIN,
            List.of(
                new ScoredBid(
                    peer(3),
                    2,
                    Duration.ofMillis(1_500),
                    new Load(1, 2, 4, 0.25, 0.5),
                    ScoredBid.Standing.SLOT_RESERVED,
                    JobSamples.SLOT_ORIGIN.bid()),
                new ScoredBid(
                    peer(4), 0, null, new Load(4, 0, 4, 1, 0.5), ScoredBid.Standing.BUSY, null)),
            false,
            null));
    all.add(
        new JobEvent.BidRefused(
            job(7), START, new Refusal(2, peer(4), RefusalReason.UNSUITABLE, "too \"small\"")));
    all.add(
        new JobEvent.ProgressReported(job(7), START, ATTEMPT, new Progress(40, "half – almost")));
    all.add(
        new JobEvent.AttemptEnded(job(7), START, ATTEMPT, AttemptEnd.TIMED_OUT, "after 2 s", null));
    all.add(
        new JobEvent.AttemptEnded(
            job(7),
            START,
            ATTEMPT,
            AttemptEnd.WORK_FAILED,
            "bad input",
            Failure.permanent(FailureCode.INPUT_REJECTED, "bad input")));
    all.addAll(StoredJobs.success(8, io.grapevine.testing.JobSamples.content("done")));
    all.add(StoredJobs.refused(9));
    all.add(new JobEvent.Submitted(job(7), START, scheduledSpec(), peer(1)));
    all.add(new JobEvent.Claimed(job(7), START, peer(2), START));
    all.add(new JobEvent.Deferred(job(7), START, START.plusSeconds(30)));
    all.add(
        new JobEvent.ContactChanged(job(7), START.plusSeconds(30), ATTEMPT, Contact.SILENT, START));
    all.add(new JobEvent.FannedOut(job(7), START, null, null));
    var delivered =
        (JobEvent.Concluded) StoredJobs.success(8, JobSamples.content("done")).getLast();
    all.add(
        new JobEvent.FannedOut(
            job(8), delivered.at(), delivered.outcome(), Bytes.wrap(new byte[] {1, 2, 3})));
    all.add(
        new JobEvent.AttemptEnded(
            job(7), START, ATTEMPT, AttemptEnd.TIMED_OUT, "after 2 s", null, "v2"));
    return all;
  }

  private static JobSpec scheduledSpec() {
    JobOptions options =
        JobSamples.OPTIONS.toBuilder()
            .runAt(START.plusSeconds(60))
            .backoff(new BackoffPolicy(Duration.ofSeconds(30), Duration.ofHours(6)))
            .concurrency(new Concurrency("customer-1", 2))
            .after(List.of(job(1), job(2)))
            .retryOf(job(3))
            .build();
    return new JobSpec(job(7), JobSamples.ECHO, spec().payload(), options, null, "ada");
  }

  private static JobSpec spec() {
    Content payload =
        new Content("text/plain", Bytes.wrap(new byte[0]), Digest.of(new byte[] {1, 2, 3}));
    Requirement hard = new Requirement("region", Comparison.EQUALS, "1");
    Requirement soft = new Requirement("cpus", Comparison.AT_MOST, "4");
    return new JobSpec(
        job(7),
        new WorkType("echo"),
        payload,
        JobOptions.builder()
            .timeout(Duration.ofMillis(61_001))
            .labels(Map.of("team", "a", "ключ", "значение"))
            .maxAttempts(4)
            .delivery(Delivery.AT_MOST_ONCE)
            .requirements(new Requirements(List.of(hard), List.of(soft)))
            .priority(Priority.HIGH)
            .attemptTimeout(Duration.ofSeconds(5))
            .workers(Set.of(peer(5), peer(6)))
            .build(),
        job(70),
        "ada");
  }
}
