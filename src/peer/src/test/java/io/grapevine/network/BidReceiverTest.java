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
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BidReceiverTest {
  private static final RandomValues VALUES = new RandomValues(Randomised.ofSeed(21));
  private static final PeerId FRIEND = VALUES.peer();
  private static final PeerId STRANGER = VALUES.peer();

  private final RecordedEvents events = new RecordedEvents();
  private final AtomicInteger dropped = new AtomicInteger();
  private final PeerNetwork network = Networks.OWN.start();
  private final BidReceiver receiver =
      new BidReceiver(
          new NetworkContext(
              network,
              new NetworkConfig(
                  PeerSettings.folder(), Set.of(FRIEND), Networks.NO_RESTRICTIONS, true),
              events,
              new NetworkObserver() {
                @Override
                public void bidDropped() {
                  dropped.incrementAndGet();
                }
              },
              JobTracing.NONE));

  BidReceiverTest() throws IOException {}

  @AfterEach
  void stop() {
    network.close();
  }

  @Test
  void bidIsAcceptedFromAnAllowedWorkerOnly() {
    Bid friendly = VALUES.bid(FRIEND);
    receiver.receive(FRIEND, new BidMessage.Placed(friendly));
    receiver.receive(STRANGER, new BidMessage.Placed(VALUES.bid(STRANGER)));
    assertThat(events.schedulerEvents).containsExactly(new SchedulerEvent.BidReceived(friendly));
    assertThat(dropped).hasValue(1);
  }

  @Test
  void refusalIsAcceptedFromEachPeer() {
    Refusal refusal = new Refusal(1, STRANGER, RefusalReason.BUSY, "");
    receiver.receive(STRANGER, new BidMessage.Refused(refusal));
    assertThat(events.schedulerEvents).containsExactly(new SchedulerEvent.RefusalReceived(refusal));
  }
}
