package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.rest.network.Obstacles.Machine;
import io.grapevine.testing.JobSamples;
import java.util.List;
import org.junit.jupiter.api.Test;

class ObstaclesTest {
  private static final Machine OFF = new Machine("attic", "is off", false);

  @Test
  void eachMachineHasItsReason() {
    Machine busy = Machine.of("gpu-box", refusal(RefusalReason.BUSY, ""));

    assertThat(of(busy, OFF, nas("has no GPU")))
        .isEqualTo(new Obstacles("gpu-box is busy, attic is off, nas has no GPU", "", false));
  }

  @Test
  void missingProgramEndsTheRunUnlessAMachineIsOff() {
    assertThat(of(nas("has no program uv")).lacksProgram()).isTrue();
    assertThat(of(nas("has no program uv"), OFF).remedy()).isEmpty();
  }

  @Test
  void remedyForLendingNamesTheRequester() {
    Obstacles obstacles = of(nas("does not lend to you. Its owner can run: …"));

    assertThat(obstacles.text()).isEqualTo("nas does not lend to you");
    assertThat(obstacles.remedy()).endsWith("grapevine lend --to laptop");
  }

  @Test
  void machineThatIsNotTrustedGivesNoHope() {
    assertThat(of(new Machine("stranger", Obstacles.NOT_TRUSTED, true)).remedy())
        .endsWith("grapevine trust NAME");
  }

  @Test
  void passingObstacleLetsTheRunWait() {
    assertThat(of(nas("has a full disk")))
        .isEqualTo(new Obstacles("nas has a full disk", "", false));
  }

  private static Machine nas(String detail) {
    return Machine.of("nas", refusal(RefusalReason.UNAVAILABLE, detail));
  }

  private static Refusal refusal(RefusalReason reason, String detail) {
    return new Refusal(1, JobSamples.peer(1), reason, detail);
  }

  private static Obstacles of(Machine... machines) {
    return Obstacles.of(List.of(machines), "laptop", "");
  }
}
