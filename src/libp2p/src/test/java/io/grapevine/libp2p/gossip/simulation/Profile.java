package io.grapevine.libp2p.gossip.simulation;

import io.grapevine.libp2p.fuzz.Records;
import io.grapevine.libp2p.gossip.config.GossipConfig;
import io.grapevine.libp2p.gossip.config.ScoreConfig;
import java.util.Map;

/** The settings that routers run with. */
enum Profile {
  /** What Grapevine runs with. */
  GRAPEVINE,
  /** The same without the credit for first deliveries, so that nothing tells members apart. */
  WITHOUT_CREDIT;

  GossipConfig config() {
    return switch (this) {
      case GRAPEVINE -> GossipConfig.DEFAULT;
      case WITHOUT_CREDIT -> withoutCredit();
    };
  }

  private static GossipConfig withoutCredit() {
    ScoreConfig score = Records.with(ScoreConfig.DEFAULT, Map.of("firstDeliveriesWeight", 0.0));
    return Records.with(GossipConfig.DEFAULT, Map.of("score", score));
  }
}
