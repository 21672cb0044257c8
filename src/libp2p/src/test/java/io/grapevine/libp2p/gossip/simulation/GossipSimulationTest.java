package io.grapevine.libp2p.gossip.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.gossip.RouterStats;
import io.grapevine.libp2p.gossip.config.GossipLimits;
import io.grapevine.testing.Randomised;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("nightly")
class GossipSimulationTest {

  private static final Load SHORT =
      new Load(Duration.ofSeconds(15), Duration.ofSeconds(20), 4, 256);
  private static final Strategy[] ALL_KINDS = {
    Strategy.SILENT, Strategy.PROMISER, Strategy.SPAMMER, Strategy.FORGER
  };

  @Test
  void transcriptIsTheSameForTheSameSeed() {
    String first = play(restless(4711)).fingerprint();

    assertThat(play(restless(4711)).fingerprint()).isEqualTo(first);
    assertThat(play(restless(4712)).fingerprint()).isNotEqualTo(first);
  }

  @Test
  void calmNetworkDeliversEveryMessage() {
    SimulationResult outcome = play(Scenario.calm(1, 250).with(SHORT));

    assertThat(outcome.during().messages()).as(text(outcome)).isEqualTo(80);
    assertThat(outcome.during().missing()).as(text(outcome)).isZero();
    assertThat(outcome.tally().repeated()).isZero();
    assertThat(outcome.tally().latencyMillis(0.99)).as(text(outcome)).isLessThan(300);
    // Each link of a mesh carries a message once or twice, and there are half as many as members.
    assertThat(outcome.duplicates()).as(text(outcome)).isBetween(1.0, 7.0);
    assertThat(outcome.standing().oneSided()).isLessThan(10);
  }

  @Test
  void healedNetworkDeliversEveryMessageOnce() {
    Randomised.runs(3)
        .check(
            random -> {
              Faults faults = Faults.of(random.nextDouble(), Duration.ofSeconds(12));
              SimulationResult outcome =
                  play(
                      Scenario.calm(random.nextLong(), random.nextInt(30, 81))
                          .with(SHORT)
                          .with(faults)
                          .with(LinkConditions.storm()));
              assertThat(outcome.afterwards().messages()).as(text(outcome)).isPositive();
              assertThat(outcome.afterwards().missing()).as(text(outcome)).isZero();
              assertThat(outcome.during().ratio()).as(text(outcome)).isGreaterThan(0.9);
              assertThat(outcome.tally().repeated()).as(text(outcome)).isZero();
              assertThat(outcome.standing().honestBelowZero()).as(text(outcome)).isZero();
            });
  }

  @Test
  void freshNetworkDeliversWithoutWaitingForAHeartbeat() {
    Load atOnce = new Load(Duration.ofMillis(1_150), Duration.ofSeconds(1), 1, 100);
    SimulationResult outcome =
        play(Scenario.calm(3, 30).with(atOnce).with(LinkConditions.steady().withQuickDials()));

    assertThat(outcome.during().messages()).isEqualTo(1);
    assertThat(outcome.during().missing()).as(text(outcome)).isZero();
    assertThat(outcome.tally().latencyMillis(1)).as(text(outcome)).isLessThan(600);
  }

  @Test
  void meshExpelsPeersThatBreakPromisesOrForgeMessages() {
    SimulationResult outcome = play(Scenario.attacked(1, 250, 0.2, ALL_KINDS).with(SHORT));
    MeshReport standing = outcome.standing();

    assertThat(outcome.during().ratio()).as(text(outcome)).isGreaterThan(0.999);
    assertThat(standing.honestBelowZero()).as(text(outcome)).isZero();
    for (Strategy strategy : new Strategy[] {Strategy.PROMISER, Strategy.FORGER}) {
      MeshReport.Group group = group(standing, strategy);
      assertThat(group.belowZero()).as(text(outcome)).isEqualTo(group.connections());
      assertThat(group.inMesh()).as(text(outcome)).isZero();
    }
    // A pruned peer that GRAFTs again immediately stays outside the mesh.
    MeshReport.Group spammers = group(standing, Strategy.SPAMMER);
    assertThat(spammers.belowZero()).as(text(outcome)).isPositive();
    assertThat(spammers.belowZero() + spammers.inMesh()).isEqualTo(spammers.connections());
  }

  @Test
  void routerStateStaysSmallUnderAttack() {
    SimulationResult outcome = play(Scenario.attacked(2, 200, 0.4, ALL_KINDS).with(SHORT));
    RouterStats most = outcome.watch().most();
    GossipLimits limits = GossipLimits.DEFAULT;

    assertThat(most.scores()).as(text(outcome)).isEqualTo(most.peers());
    assertThat(most.validations()).as(text(outcome)).isLessThan(limits.maxValidations() / 10);
    assertThat(most.promises()).as(text(outcome)).isLessThan(20 * most.peers());
    assertThat(most.backoffs()).as(text(outcome)).isLessThanOrEqualTo(most.peers());
    assertThat(most.seen()).as(text(outcome)).isLessThan(1_000);
    assertThat(most.messages()).as(text(outcome)).isBetween(1, 100);
  }

  @Test
  void surroundedPeerStillGetsEveryMessage() {
    Scenario eclipse = Scenario.calm(5, 160).with(SHORT).with(Attack.eclipse(80, ALL_KINDS));
    SimulationResult outcome = play(eclipse);

    assertThat(outcome.during().victimRatio()).as(text(outcome)).isEqualTo(1);
    assertThat(outcome.during().ratio()).as(text(outcome)).isGreaterThan(0.999);
    assertThat(outcome.standing().victimMeshHonest()).as(text(outcome)).isPositive();
  }

  @Test
  void networkSurvivesAttackersThatBehaveAtFirst() {
    Load load = new Load(Duration.ofSeconds(15), Duration.ofSeconds(30), 4, 256);
    SimulationResult outcome =
        play(
            Scenario.calm(6, 160)
                .with(load)
                .with(Attack.covertUntil(Duration.ofSeconds(25), 40, 40)));

    assertThat(outcome.during().ratio()).as(text(outcome)).isGreaterThan(0.999);
    assertThat(outcome.tally().latencyMillis(1)).as(text(outcome)).isLessThan(6_000);
  }

  private static Scenario restless(long seed) {
    return Scenario.attacked(seed, 60, 0.2, ALL_KINDS)
        .with(SHORT)
        .with(Faults.of(0.5, Duration.ofSeconds(10)))
        .with(LinkConditions.storm());
  }

  private static SimulationResult play(Scenario scenario) {
    return Simulation.play(scenario);
  }

  private static MeshReport.Group group(MeshReport standing, Strategy strategy) {
    return Objects.requireNonNull(standing.byStrategy().get(strategy));
  }

  private static String text(SimulationResult outcome) {
    return String.join("\n", outcome.lines());
  }
}
