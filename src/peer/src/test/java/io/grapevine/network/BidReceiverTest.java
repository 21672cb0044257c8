package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.JobTracing;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.message.Bid;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.network.wire.BidMessage;
import io.grapevine.network.wire.RandomValues;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.testing.PeerSettings;
import io.grapevine.testing.Randomised;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BidReceiverTest {
  private static final RandomValues VALUES = new RandomValues(Randomised.ofSeed(21));
  private static final PeerId WORKER = VALUES.peer();

  private final RecordedEvents events = new RecordedEvents();
  private final PeerNetwork network = Networks.OWN.start();
  private final BidReceiver receiver =
      new BidReceiver(
          new NetworkContext(
              network,
              new NetworkConfig(PeerSettings.folder(), Networks.NO_RESTRICTIONS, true),
              events,
              new NetworkObserver() {},
              JobTracing.NONE));

  BidReceiverTest() throws IOException {}

  @AfterEach
  void stop() {
    network.close();
  }

  @Test
  void bidReachesTheScheduler() {
    Bid bid = VALUES.bid(WORKER);
    receiver.receive(WORKER, new BidMessage.Placed(bid));
    assertThat(events.schedulerEvents).containsExactly(new SchedulerEvent.BidReceived(bid));
  }

  @Test
  void refusalReachesTheScheduler() {
    Refusal refusal = new Refusal(1, WORKER, RefusalReason.BUSY, "");
    receiver.receive(WORKER, new BidMessage.Refused(refusal));
    assertThat(events.schedulerEvents).containsExactly(new SchedulerEvent.RefusalReceived(refusal));
  }
}
