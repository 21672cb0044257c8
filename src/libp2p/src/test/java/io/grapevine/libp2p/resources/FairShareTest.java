package io.grapevine.libp2p.resources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FairShareTest {
  @Test
  void shareLeavesOnePartForTheNextHolder() {
    int total = 1000;
    for (int holders = 1; holders <= 20; holders++) {
      long[] held = new long[holders];
      long used = 0;
      boolean grown = true;
      while (grown) {
        grown = false;
        for (int i = 0; i < holders; i++) {
          if (FairShare.remaining(held[i], total, total - used) > 0) {
            held[i]++;
            used++;
            grown = true;
          }
        }
      }
      assertThat(total - used)
          .as("free with %d greedy holders", holders)
          .isBetween(
              (long) total / (holders + 1) - holders, (long) total / (holders + 1) + holders);
    }
  }

  @Test
  void shareNeverGivesMoreThanTheMostOfOneHolder() {
    assertThat(FairShare.remaining(0, 10, 1000)).isEqualTo(10);
    assertThat(FairShare.remaining(9, 10, 1000)).isEqualTo(1);
    assertThat(FairShare.remaining(10, 10, 1000)).isZero();
    assertThat(FairShare.remaining(50, 100, 20)).as("it keeps what it has").isZero();
  }

  @Test
  void holderIsUnderPressureAboveHalfOfItsShare() {
    assertThat(FairShare.isUnderPressure(0, 10, 0)).as("a holder of nothing").isFalse();
    assertThat(FairShare.isUnderPressure(5, 10, 1000)).isFalse();
    assertThat(FairShare.isUnderPressure(6, 10, 1000)).isTrue();
    assertThat(FairShare.isUnderPressure(1, 10, 1)).isTrue();
  }
}
