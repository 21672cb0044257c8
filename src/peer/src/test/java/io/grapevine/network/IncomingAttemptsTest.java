package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.testing.JobSamples;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEvent;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class IncomingAttemptsTest {
  @Test
  void confirmationWithoutAChannelReportsTheRequesterAsLost() throws IOException {
    RecordedEvents events = new RecordedEvents();
    var assignment =
        new Assignment(JobSamples.peer(1), OutgoingFixture.attempt(1), JobSamples.reservation(1));
    try (PeerNetwork network = Networks.OWN.start()) {
      var context =
          new NetworkContext(
              network, Networks.config(), events, NetworkObserver.NONE, JobTracing.NONE);

      new IncomingAttempts(context, new FileServer(context)).confirm(assignment, false);
    }

    assertThat(events.workerEvents).containsExactly(new WorkerEvent.RequesterLost(assignment));
  }
}
