package io.grapevine.run.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class LendCommandTest {
  @Test
  void lendWithoutASandboxMustNameEachBorrowerThatHasOne() {
    assertThat(LendCommand.losingTheSandboxUnnamed(lent(false), Set.of("laptop")))
        .containsExactly("nas");
    assertThat(LendCommand.losingTheSandboxUnnamed(lent(false), Set.of("laptop", "nas"))).isEmpty();
    assertThat(LendCommand.losingTheSandboxUnnamed(lent(true), Set.of("attic"))).isEmpty();
  }

  @Test
  void lendWarnsOnlyWhenItAddsASecondPersonAtRestricted() {
    assertThat(warns("restricted", List.of("ada"), "ada", "bob")).isTrue();
    assertThat(warns("restricted", List.of(), "ada")).isFalse();
    assertThat(warns("restricted", List.of("ada", "bob"), "ada", "bob")).isFalse();
    assertThat(warns("isolated", List.of("ada"), "ada", "bob")).isFalse();
  }

  private static boolean warns(String level, List<String> before, String... after) {
    JsonNode lending =
        JsonMapper.shared().valueToTree(Map.of("to", before, "sandbox", Map.of("level", level)));
    return LendCommand.isSharedAtRestricted(lending, Set.of(after), List.of());
  }

  private static JsonNode lent(boolean noSandbox) {
    return JsonMapper.shared()
        .valueToTree(Map.of("to", List.of("laptop", "nas"), "noSandbox", noSandbox));
  }
}
