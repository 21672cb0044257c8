package io.grapevine.libp2p.gossip.simulation;

import java.time.Duration;

/** The scenarios that an option can name. */
enum NamedScenario {
  /** No attackers and stable links. */
  CALM {
    @Override
    Scenario scenario(Options options) {
      return plain(options, options.peers());
    }
  },
  /** The network is cut into halves for 20 s, and a tenth of the peers is restarted per minute. */
  PARTITION {
    @Override
    Scenario scenario(Options options) {
      return plain(options, options.peers())
          .with(Faults.of(0.1, Duration.ofSeconds(20)))
          .with(LinkConditions.storm());
    }
  },
  /** Attackers of four kinds, there before the honest peers know each other. */
  MIXED {
    @Override
    Scenario scenario(Options options) {
      return attacked(
          options, Strategy.SILENT, Strategy.PROMISER, Strategy.SPAMMER, Strategy.FORGER);
    }
  },
  /** The same attackers, but they come to a network that has found itself. */
  LATE {
    @Override
    Scenario scenario(Options options) {
      Scenario mixed = MIXED.scenario(options);
      return mixed.with(mixed.attack().startingAt(mixed.load().warmUp()));
    }
  },
  /** Attackers that only fail to forward, there from the beginning. */
  COLD_BOOT {
    @Override
    Scenario scenario(Options options) {
      return attacked(options, Strategy.SILENT);
    }
  },
  /** Attackers that forward like honest peers and all stop in the middle. */
  COVERT_FLASH {
    @Override
    Scenario scenario(Options options) {
      Scenario calm = attacked(options, Strategy.COVERT);
      Duration turn = calm.load().warmUp().plus(calm.load().publishing().dividedBy(2));
      return calm.with(Attack.covertUntil(turn, calm.attack().sybils(), calm.attack().dials()));
    }
  },
  /** All attackers around one honest peer. */
  ECLIPSE {
    @Override
    Scenario scenario(Options options) {
      int sybils = options.sybils();
      return plain(options, options.peers() - sybils)
          .with(
              Attack.eclipse(
                  sybils, Strategy.SILENT, Strategy.PROMISER, Strategy.SPAMMER, Strategy.FORGER));
    }
  };

  abstract Scenario scenario(Options options);

  private static Scenario plain(Options options, int honest) {
    return Scenario.calm(options.seed(), honest).with(load(options)).with(options.profile());
  }

  private static Scenario attacked(Options options, Strategy... strategies) {
    return Scenario.attacked(options.seed(), options.peers(), options.share(), strategies)
        .with(load(options))
        .with(options.profile());
  }

  private static Load load(Options options) {
    Load usual = Load.usual();
    return new Load(
        usual.warmUp(), options.publishing(), options.perSecond(), usual.payloadBytes());
  }
}
