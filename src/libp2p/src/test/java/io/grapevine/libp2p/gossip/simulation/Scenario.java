package io.grapevine.libp2p.gossip.simulation;

/**
 * One run of the simulation. Honest peers start within a second and dial others, including
 * attackers. After the warm-up, messages are published. If there are faults, they end then, and
 * after a pause further messages are published that must reach all peers.
 *
 * @param seed from which all chance follows
 * @param honest peers with a router
 * @param dials connections that each of them dials, to random peers
 * @param profile settings of the routers
 * @param weather state of the links
 */
record Scenario(
    long seed,
    int honest,
    int dials,
    Attack attack,
    Load load,
    Faults faults,
    Profile profile,
    LinkConditions weather) {

  private static final int DIALS = 10;

  /** An attacker works harder for its connections than an honest peer. */
  private static final int SYBIL_DIALS = 4 * DIALS;

  Scenario {
    if (faults.partition().isPositive() && faults.partition().compareTo(weather.notice()) < 0) {
      throw new IllegalArgumentException(
          "a cut that heals unnoticed would lose messages of a living stream");
    }
  }

  /** No attackers, no faults but those of the internet. */
  static Scenario calm(long seed, int peers) {
    return new Scenario(
        seed,
        peers,
        DIALS,
        Attack.none(),
        Load.usual(),
        Faults.none(),
        Profile.GRAPEVINE,
        LinkConditions.internet());
  }

  /** Of so many peers a share attacks from the beginning. */
  static Scenario attacked(long seed, int peers, double share, Strategy... strategies) {
    int sybils = (int) Math.round(peers * share);
    return calm(seed, peers - sybils).with(Attack.coldBoot(sybils, SYBIL_DIALS, strategies));
  }

  Scenario with(Attack other) {
    return new Scenario(seed, honest, dials, other, load, faults, profile, weather);
  }

  Scenario with(Load other) {
    return new Scenario(seed, honest, dials, attack, other, faults, profile, weather);
  }

  Scenario with(Faults other) {
    return new Scenario(seed, honest, dials, attack, load, other, profile, weather);
  }

  Scenario with(Profile other) {
    return new Scenario(seed, honest, dials, attack, load, faults, other, weather);
  }

  Scenario with(LinkConditions other) {
    return new Scenario(seed, honest, dials, attack, load, faults, profile, other);
  }
}
