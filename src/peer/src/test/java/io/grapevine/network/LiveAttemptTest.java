package io.grapevine.network;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Usage;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.KeyedDigest;
import io.grapevine.network.wire.WorkMessage;
import io.grapevine.scheduler.SchedulerEvent.AttemptEvent;
import io.grapevine.testing.SignedReceipts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requester's end of an attempt whose output comes in pieces. */
class LiveAttemptTest {
  private static final Duration LIMIT = Duration.ofSeconds(10);
  private static final AttemptId ATTEMPT = new AttemptId(JobId.at(1, 2, 3), 1);
  private static final Bytes PIECE = Bytes.wrap("hello".getBytes(US_ASCII));
  private static final WorkMessage OUTPUT = new WorkMessage.Output("text/plain", PIECE);

  private final OutgoingFixture requester = new OutgoingFixture();
  private final RecordedEvents events = requester.events;
  private RawWorkStream worker;
  private Bytes digestKey;

  LiveAttemptTest() throws IOException {}

  @BeforeEach
  void confirm() throws Exception {
    requester.dial(
        ATTEMPT,
        new JobSpec(
            ATTEMPT.job(),
            ScriptedRunner.ECHO,
            Content.of("text/plain", new byte[1]),
            JobOptions.builder().timeout(LIMIT).maxAttempts(3).delivery(Delivery.LIVE).build(),
            null,
            "ada"));
    worker = requester.stream();
    digestKey = ((WorkMessage.Award) worker.read()).digestKey();
    worker.send(new WorkMessage.Confirmation(false, 0));
    assertThat(events.nextOfAttempt()).isInstanceOf(AttemptEvent.AwardConfirmed.class);
  }

  @AfterEach
  void stop() {
    requester.close();
  }

  @Test
  void outputWithoutAReaderEndsTheAttemptAndIsNoFaultOfItsWorker() throws IOException {
    events.isRead = false;
    worker.send(OUTPUT);
    assertThat(worker.read()).isEqualTo(new WorkMessage.Reset());
    assertThat(events.schedulerEvents).isEmpty();
  }

  @Test
  void resultThatHasBytesAfterItsOutputIsInvalid() throws Exception {
    KeyedDigest digest = new KeyedDigest(digestKey);
    digest.add(PIECE);
    digest.add(PIECE);
    Usage usage = new Usage(Duration.ofMillis(1), 1, digest.size());
    Bytes receipt =
        SignedReceipts.seal(
                requester.worker.host.keyPair(),
                ATTEMPT,
                requester.network.host().peerId(),
                digest.finish(),
                usage)
            .envelope();
    worker.send(OUTPUT);
    worker.send(
        List.of(
            new WorkMessage.Part(
                1, new WorkMessage.Result("text/plain", PIECE.size(), Duration.ZERO))),
        receipt);
    assertThat(events.nextOfAttempt()).isInstanceOf(AttemptEvent.InvalidResultReceived.class);
  }
}
