package io.grapevine.coordination.machine;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.machine.MachineLoad.Ticks;
import org.junit.jupiter.api.Test;

class MachineLoadTest {
  @Test
  void shareOfLowPriorityIsThatSinceTheLastLook() {
    Ticks before = Ticks.of("cpu  100 50 10 800 0 0 0 0 7 7");
    Ticks after = Ticks.of("cpu  110 200 20 830 0 0 0 0 9 9");

    assertThat(after.lowShareSince(before)).isEqualTo(0.75);
  }

  @Test
  void unknownFormatGivesNoShare() {
    assertThat(Ticks.of("cpu 1 2 3 4").lowShareSince(Ticks.of(""))).isZero();
  }
}
