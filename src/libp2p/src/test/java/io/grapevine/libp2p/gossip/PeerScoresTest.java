package io.grapevine.libp2p.gossip;

import static io.grapevine.libp2p.gossip.GossipFixtures.START;
import static io.grapevine.libp2p.gossip.GossipFixtures.TOPIC;
import static io.grapevine.libp2p.gossip.GossipFixtures.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.grapevine.libp2p.gossip.config.ScoreConfig;
import io.grapevine.libp2p.gossip.config.ScoreThresholds;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;

class PeerScoresTest {

  private static final Offset<Double> EXACT = within(1e-9);

  /** Weights that can be told apart in a sum. */
  private static final ScoreConfig CONFIG =
      new ScoreConfig(
          15,
          2,
          0.5,
          5,
          -7,
          0.5,
          -13,
          2,
          0.5,
          Duration.ofSeconds(1),
          0.1,
          Duration.ofMinutes(1),
          2,
          ScoreThresholds.DEFAULT);

  private final PeerScores scores = new PeerScores(CONFIG);

  @Test
  void scoreIsZeroForUnknownAndNewPeers() {
    assertThat(score()).isZero();
    scores.connected(peer(1));
    assertThat(score()).isZero();
  }

  @Test
  void firstDeliveriesAreCappedPerTopicAndInAll() {
    scores.connected(peer(1));
    deliver(peer(1), TOPIC, 3);
    assertThat(score()).isEqualTo(2 * 3, EXACT);
    deliver(peer(1), TOPIC, 50);
    assertThat(score()).isEqualTo(2 * 5, EXACT);
    deliver(peer(1), "/other", 50);

    assertThat(score()).isEqualTo(15, EXACT);
  }

  @Test
  void invalidMessagesAreSquared() {
    scores.connected(peer(1));
    for (int i = 0; i < 3; i++) {
      scores.invalidMessage(peer(1), TOPIC);
    }

    assertThat(score()).isEqualTo(-7 * 9, EXACT);
  }

  @Test
  void misbehaviourAboveTheThresholdIsSquared() {
    scores.connected(peer(1));
    scores.misbehaved(peer(1), 2);
    assertThat(score()).isZero();
    scores.misbehaved(peer(1), 3);
    assertThat(score()).isEqualTo(-13 * 9, EXACT);
  }

  @Test
  void countersDecayToZeroOncePerInterval() {
    scores.connected(peer(1));
    scores.invalidMessage(peer(1), TOPIC);
    scores.decay(START);
    assertThat(score()).isEqualTo(-7, EXACT);
    scores.decay(START.plusMillis(999));
    assertThat(score()).isEqualTo(-7, EXACT);
    scores.decay(START.plusSeconds(1));
    assertThat(score()).isEqualTo(-7.0 / 4, EXACT);
    for (int i = 2; i < 6; i++) {
      scores.decay(START.plusSeconds(i));
    }
    assertThat(score()).isZero();
  }

  @Test
  void badScoreOutlivesAReconnectForAWhile() {
    scores.connected(peer(1));
    scores.misbehaved(peer(1), 5);
    scores.disconnected(peer(1), START);
    scores.connected(peer(1));
    assertThat(score()).isNegative();

    scores.disconnected(peer(1), START);
    scores.decay(START.plusSeconds(60));
    assertThat(scores.size()).isZero();
  }

  @Test
  void reconnectResetsDeliveryCreditButKeepsThePenalty() {
    scores.connected(peer(1));
    deliver(peer(1), TOPIC, 3);
    scores.misbehaved(peer(1), 5);
    scores.disconnected(peer(1), START);
    scores.connected(peer(1));

    assertThat(score()).isEqualTo(-13 * 9, EXACT);
  }

  @Test
  void goodScoreEndsWithTheConnection() {
    scores.connected(peer(1));
    deliver(peer(1), TOPIC, 3);
    scores.disconnected(peer(1), START);

    assertThat(scores.size()).isZero();
  }

  @Test
  void badScoresOfDisconnectedPeersAreLimited() {
    for (int i = 1; i <= 4; i++) {
      scores.connected(peer(i));
      scores.misbehaved(peer(i), 9);
      scores.disconnected(peer(i), START.plusSeconds(i));
    }

    assertThat(scores.size()).isEqualTo(2);
    assertThat(scores.score(peer(1))).isZero();
    assertThat(scores.score(peer(4))).isNegative();
  }

  @Test
  void defaultScoreIsGraylistedAfterSevenInvalidMessages() {
    PeerScores defaults = new PeerScores(ScoreConfig.DEFAULT);
    defaults.connected(peer(1));
    for (int i = 0; i < 6; i++) {
      defaults.invalidMessage(peer(1), TOPIC);
    }
    double graylist = ScoreThresholds.DEFAULT.graylist();
    assertThat(defaults.score(peer(1))).isGreaterThan(graylist);
    defaults.invalidMessage(peer(1), TOPIC);
    assertThat(defaults.score(peer(1))).isLessThan(graylist);
  }

  @Test
  void defaultCreditDoesNotOutweighThreeInvalidMessages() {
    PeerScores defaults = new PeerScores(ScoreConfig.DEFAULT);
    defaults.connected(peer(1));
    for (int i = 0; i < 1_000; i++) {
      defaults.firstDelivery(peer(1), TOPIC);
      defaults.firstDelivery(peer(1), "/other");
    }
    assertThat(defaults.score(peer(1))).isEqualTo(5);
    for (int i = 0; i < 3; i++) {
      defaults.invalidMessage(peer(1), TOPIC);
    }
    assertThat(defaults.score(peer(1))).isNegative();
  }

  private void deliver(PeerId peer, String topic, int times) {
    for (int i = 0; i < times; i++) {
      scores.firstDelivery(peer, topic);
    }
  }

  private double score() {
    return scores.score(peer(1));
  }
}
