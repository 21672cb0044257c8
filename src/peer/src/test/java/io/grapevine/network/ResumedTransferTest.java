package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The requester's end of transfers that continue at an offset. */
class ResumedTransferTest {
  private static final AttemptId ATTEMPT = OutgoingFixture.attempt(1);
  private static final Content LARGE = JobSamples.content("1234567".repeat(30_000));

  private final OutgoingFixture fixture = new OutgoingFixture();

  ResumedTransferTest() throws IOException {}

  @AfterEach
  void stop() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 209_999})
  void payloadIsSentFromTheConfirmedOffset(long offset) throws Exception {
    RawWorkStream stream = confirm(LARGE, offset);
    assertThat(fixture.events.nextOfAttempt()).isEqualTo(new AttemptEvent.AwardConfirmed(ATTEMPT));
    fixture.sendPayload(ATTEMPT, LARGE);
    stream.read();
    assertThat(stream.contents).containsExactly(LARGE.bytes().slice(offset, LARGE.size()));
  }

  @ParameterizedTest
  @CsvSource({"70000, 70001", "70000, -1", "70000, 9223372036854775807", "10, 1"})
  void offsetThatThePayloadCannotHaveConfirmsNothing(int size, long offset) throws Exception {
    confirm(Content.of("text/plain", new byte[size]), offset);
    assertThat(fixture.events.nextOfAttempt())
        .isInstanceOfAny(
            AttemptEvent.InvalidResultReceived.class,
            AttemptEvent.DialFailed.class,
            AttemptEvent.ConnectionLost.class);
  }

  @Test
  void resultContinuesAtTheOffsetOfTheAward() throws Exception {
    resumeResult(LARGE.bytes().slice(0, 1_000));
    assertThat(fixture.result(ATTEMPT).digest()).isEqualTo(LARGE.digest());
  }

  @Test
  void resultWithAWrongBeginningIsInvalid() throws Exception {
    resumeResult(Bytes.wrap(new byte[1_000]));
    assertThatThrownBy(() -> fixture.result(ATTEMPT)).hasMessageContaining("InvalidResultReceived");
  }

  private RawWorkStream confirm(Content payload, long offset) throws Exception {
    fixture.dial(ATTEMPT, payload);
    RawWorkStream stream = fixture.stream();
    stream.read();
    stream.send(new WorkMessage.Confirmation(false, offset));
    return stream;
  }

  private void resumeResult(Bytes beginning) throws Exception {
    RawWorkStream.breakAfter(
        beginning, fixture.attempts.results.restOf(fixture.worker.id(), ATTEMPT.job(), ATTEMPT));
    fixture.dial(ATTEMPT, OutgoingFixture.PAYLOAD);
    RawWorkStream stream = fixture.stream();
    var award = (WorkMessage.Award) stream.read();
    assertThat(award.resultOffset()).isEqualTo(beginning.size());
    assertThat(award.onSideStream()).isTrue();
    fixture.deliver(stream, award, LARGE);
  }
}
