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
  void defaultDurationsAreConsistentWithEachOther() {
    assertThat(times.seenFor())
        .as("an answer to IWANT must not be taken for a new message")
        .isGreaterThan(history);
    assertThat(times.ownReplay()).isLessThanOrEqualTo(history);
    assertThat(times.promiseFor()).isGreaterThanOrEqualTo(times.heartbeat());
    assertThat(times.maxBackoff()).isGreaterThanOrEqualTo(times.pruneBackoff());
    assertThat(times.graftFloodWindow()).isLessThanOrEqualTo(times.pruneBackoff());
    assertThat(limits.historyAdvertised())
        .as("a message must still be there when its last advertisement is answered")
        .isLessThanOrEqualTo(limits.historyWindows());
  }

  @Test
  void queuesAndCachesHoldTheLargestRpc() {
    long rpcBytes = RpcLimits.DEFAULT.maxRpcBytes();
    assertThat(limits.maxValidationBytes()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat(limits.maxHistoryBytes()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat((long) QueueLimits.DEFAULT.maxMailboxBytes()).isGreaterThanOrEqualTo(rpcBytes);
    assertThat((long) QueueLimits.DEFAULT.maxOutgoingBytes()).isGreaterThanOrEqualTo(rpcBytes);
  }

  @Test
  void defaultMeshSizesLeaveSlotsForInboundPeers() {
    MeshSizes mesh = MeshSizes.DEFAULT;
    assertThat(mesh.meshSize()).isBetween(mesh.minMeshSize(), mesh.maxMeshSize());
    assertThat(mesh.scoreRetained()).isLessThanOrEqualTo(mesh.meshSize());
    assertThat(mesh.minMeshOutbound())
        .isLessThan(mesh.minMeshSize())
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
