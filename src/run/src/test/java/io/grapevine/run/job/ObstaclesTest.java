package io.grapevine.run.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.run.job.Obstacles.Kind;
import io.grapevine.run.job.Obstacles.Machine;
import io.grapevine.testing.JobSamples;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ObstaclesTest {
  private static final Machine OFF = new Machine("attic", "is off", Kind.OFFLINE);

  @Test
  void eachMachineHasItsReason() {
    Machine busy = Machine.of("gpu-box", refusal(RefusalReason.BUSY, "", ""));

    assertThat(of(busy, OFF, nas("has no GPU", "no-gpu")))
        .extracting(Obstacles::text, Obstacles::remedy)
        .containsExactly("gpu-box is busy, attic is off, nas has no GPU", "");
  }

  @Test
  void missingProgramEndsTheRunUnlessAMachineIsOff() {
    assertThat(of(nas("has no program uv", "no-program")).lacksProgram()).isTrue();
    assertThat(of(nas("has no program uv", "no-program"), OFF).remedy()).isEmpty();
  }

  @Test
  void machineThatIsOffIsGivenUpOnlyIfAllOthersLackTheProgram() {
    Machine lacking = nas("has no program uv", "no-program");
    Machine busy = new Machine("box", "is busy", Kind.BUSY);

    Obstacles hopeless = of(lacking, OFF).givingUpOnMissingProgram();

    assertThat(hopeless.lacksProgram()).isTrue();
    assertThat(hopeless.text()).contains("attic is off, and could not be asked");
    assertThat(List.of(of(OFF), of(lacking, busy, OFF), of(nas("has no GPU", "no-gpu"), OFF)))
        .allMatch(it -> it.givingUpOnMissingProgram().remedy().isEmpty());
  }

  @Test
  void remedyForLendingNamesTheRequester() {
    Obstacles obstacles = of(nas("in any words", "not-lent"));

    assertThat(obstacles.text()).isEqualTo("nas does not lend to you");
    assertThat(obstacles.remedy()).endsWith("grapevine lend --to laptop");
  }

  @Test
  void machineThatIsNotTrustedGivesNoHope() {
    assertThat(of(new Machine("stranger", "is not trusted", Kind.NOT_TRUSTED)).remedy())
        .endsWith("grapevine trust NAME");
  }

  @Test
  void passingObstacleLetsTheRunWait() {
    assertThat(of(nas("has no room", "")))
        .extracting(Obstacles::text, Obstacles::remedy)
        .containsExactly("nas is not available (has no room)", "");
  }

  @Test
  void pausedMachineLetsTheRunWait() {
    assertThat(of(nas("paused by its owner until 14:30 CET", "paused")))
        .extracting(Obstacles::text, Obstacles::remedy)
        .containsExactly("nas is paused by its owner until 14:30 CET", "");
  }

  @Test
  void machineOfAnotherSystemGivesNoHope() {
    Machine mac = Machine.of("mac", refusal(RefusalReason.UNSUITABLE, "in any words", "os"));

    assertThat(of(mac).remedy()).contains("the system that it needs");
  }

  private static Machine nas(String detail, String code) {
    return Machine.of("nas", refusal(RefusalReason.UNAVAILABLE, detail, code));
  }

  private static Refusal refusal(RefusalReason reason, String detail, String code) {
    return new Refusal(1, JobSamples.peer(1), reason, detail, code);
  }

  private static Obstacles of(Machine... machines) {
    Map<String, Machine> byName = new LinkedHashMap<>();
    List.of(machines).forEach(machine -> byName.put(machine.name(), machine));
    return Obstacles.of(byName, "laptop", "");
  }
}
