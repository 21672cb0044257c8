package io.grapevine.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class WaitingTest {
  private static final String NOT_LENT = "does not lend to you. Its owner can run: …";

  private final List<Object> members = new ArrayList<>();
  private final List<Object> refusals = new ArrayList<>();

  WaitingTest() {
    members.add(Map.of("peerId", "laptop", "name", "laptop", "self", true));
    refuse("laptop", NOT_LENT);
  }

  @Test
  void eachMachineHasItsReason() {
    add("gpu-box", true);
    add("attic", false);
    add("nas", true);
    refuse("nas", "has no GPU");

    assertThat(waiting())
        .isEqualTo(new Waiting("gpu-box is busy, attic is off, nas has no GPU", "", 125));
  }

  @Test
  void missingProgramEndsTheRunUnlessAMachineIsOff() {
    add("nas", true);
    refuse("nas", "has no program uv");
    assertThat(waiting().exitCode()).isEqualTo(127);

    add("attic", false);

    assertThat(waiting().remedy()).isEmpty();
    assertThat(waiting("nas").exitCode()).isEqualTo(127);
  }

  @Test
  void remedyForLendingNamesThisMachine() {
    add("nas", true);
    refuse("nas", NOT_LENT);

    assertThat(waiting().text()).isEqualTo("nas does not lend to you");
    assertThat(waiting().remedy()).endsWith("grapevine lend --to laptop");
  }

  @Test
  void machineThatIsNotTrustedGivesNoHope() {
    add("stranger", false);

    assertThat(waiting().text()).isEqualTo("stranger is not trusted");
    assertThat(waiting().remedy()).endsWith("grapevine trust NAME");
  }

  @Test
  void passingObstacleLetsTheRunWait() {
    add("nas", true);
    refuse("nas", "has a full disk");

    assertThat(waiting()).isEqualTo(new Waiting("nas has a full disk", "", 125));
  }

  private void add(String name, boolean isConnected) {
    members.add(Map.of("peerId", name, "name", name, "connected", isConnected));
  }

  private void refuse(String name, String detail) {
    refusals.add(Map.of("worker", name, "reason", "UNAVAILABLE", "detail", detail));
  }

  private Waiting waiting(String... wanted) {
    JsonNode job =
        json(Map.of("requester", "laptop", "waitsFor", "gpu-box is busy.", "refusals", refusals));
    return Waiting.of(
        job,
        List.of(wanted),
        id -> !id.equals("stranger"),
        json(members).valueStream().toList(),
        json(List.of()));
  }

  private static JsonNode json(Object value) {
    return Json.read(Json.write(value));
  }
}
