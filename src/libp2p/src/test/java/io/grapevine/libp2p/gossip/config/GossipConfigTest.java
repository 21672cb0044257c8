package io.grapevine.libp2p.gossip.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

/** No setting of a peer changes these numbers, so they are checked here and not at each start. */
class GossipConfigTest {
  private final GossipTimes times = GossipTimes.DEFAULT;
  private final GossipLimits limits = GossipLimits.DEFAULT;
  private final Duration history = times.heartbeat().multipliedBy(limits.historyWindows());

  @Test
  void timesFitTogether() {
    assertThat(times.seenFor())
        .as("an answer to IWANT must not be taken for a new message")
        .isGreaterThan(history);
    assertThat(times.ownReplay()).isLessThanOrEqualTo(history);
    assertThat(times.promiseFor()).isGreaterThanOrEqualTo(times.heartbeat());
    assertThat(times.backoffMax()).isGreaterThanOrEqualTo(times.pruneBackoff());
    assertThat(times.graftFloodWindow()).isLessThanOrEqualTo(times.pruneBackoff());
    assertThat(limits.historyAdvertised())
        .as("a message must still be there when its last advertisement is answered")
        .isLessThanOrEqualTo(limits.historyWindows());
  }

  @Test
  void queuesAndCachesHoldTheLargestRpc() {
    long rpcBytes = RpcLimits.DEFAULT.rpcBytesMax();
    assertThat(limits.validationBytesMax()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat(limits.historyBytesMax()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat((long) QueueLimits.DEFAULT.mailboxBytesMax()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat((long) QueueLimits.DEFAULT.outgoingBytesMax()).isGreaterThanOrEqualTo(rpcBytes);
  }

  @Test
  void meshLeavesRoomForPeersThatDialledUs() {
    MeshSizes mesh = MeshSizes.DEFAULT;
    assertThat(mesh.meshSize()).isBetween(mesh.meshSizeMin(), mesh.meshSizeMax());
    assertThat(mesh.scoreRetained()).isLessThanOrEqualTo(mesh.meshSize());
    assertThat(mesh.meshOutboundMin())
        .isLessThan(mesh.meshSizeMin())
        .isLessThanOrEqualTo(mesh.meshSize() / 2);
  }

  @Test
  void scorePunishesMisbehaviourStepByStep() {
    ScoreConfig score = ScoreConfig.DEFAULT;
    assertThat(score.invalidWeight()).isNegative();
    assertThat(score.behaviourWeight()).isNegative();
    assertThat(score.firstDeliveriesWeight()).isPositive();
    assertThat(score.thresholds().graylist()).isLessThan(score.thresholds().publish());
    assertThat(score.thresholds().publish()).isLessThan(score.thresholds().gossip());
    assertThat(score.thresholds().gossip()).isNegative();
  }
}
