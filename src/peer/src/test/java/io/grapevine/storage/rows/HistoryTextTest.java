package io.grapevine.storage.rows;

import static io.grapevine.testing.JobSamples.START;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.coordination.store.EventCodec;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.testing.JobSamples;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HistoryTextTest {
  private static final AttemptId ATTEMPT = new AttemptId(job(1), 1);

  private final List<JobEvent> usual = StoredJobs.success(1, JobSamples.content("done"));
  private final List<JobEvent> history =
      new ArrayList<>(
          List.of(
              StoredJobs.submitted(1),
              usual.getFirst(),
              new JobEvent.AttemptStarted(job(1), START, ATTEMPT, true),
              ended(""),
              usual.getLast()));

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void successIsOneLineWithOrWithoutItsStart(int storedEarlier) {
    assertThat(text(storedEarlier)).hasLineCount(storedEarlier + 1);
    assertThat(read(text(storedEarlier))).isEqualTo(history);
  }

  @Test
  void successThatCannotBeDerivedKeepsALineForEachEvent() {
    history.set(3, ended("a remark"));

    assertThat(text(2)).hasLineCount(history.size());
    assertThat(read(text(2))).isEqualTo(history);
  }

  @Test
  void successWithoutAnAwardIsDamage() {
    String text = earlier(1) + HistoryText.lines(1, history.subList(2, 5), Job.of(history));

    assertThatExceptionOfType(DamagedJobException.class).isThrownBy(() -> read(text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"=", "=null", "={}", "=[]"})
  void successWithoutItsValuesIsDamage(String line) {
    String text = earlier(2) + StoredJobs.line(2, line);

    assertThatExceptionOfType(DamagedJobException.class).isThrownBy(() -> read(text));
  }

  private JobEvent ended(String detail) {
    return new JobEvent.AttemptEnded(
        job(1), usual.getLast().at(), ATTEMPT, AttemptEnd.SUCCEEDED, detail, null);
  }

  private String earlier(int count) {
    List<JobEvent> events = history.subList(0, count);
    return HistoryText.lines(0, events, Job.of(events));
  }

  private String text(int storedEarlier) {
    return earlier(storedEarlier)
        + HistoryText.lines(storedEarlier, history.subList(storedEarlier, 5), Job.of(history));
  }

  /** The text does not have the payload, so that is added again. */
  private List<JobEvent> read(String text) {
    return JobEvent.withSpec(
        HistoryText.read(EventCodec.VERSION, text, Integer.MAX_VALUE),
        JobEvent.submission(history).spec());
  }
}
