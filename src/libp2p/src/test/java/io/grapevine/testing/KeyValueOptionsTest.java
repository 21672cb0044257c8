package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

class KeyValueOptionsTest {
  private static final Map<String, String> DEFAULTS = Map.of("seed", "1", "names", "a,b");

  @Test
  void argumentReplacesTheDefault() {
    KeyValueOptions given = KeyValueOptions.parse(DEFAULTS, "seed=7");

    assertThat(given.seed()).isEqualTo(7);
    assertThat(given.list("names", name -> name)).containsExactly("a", "b");
    assertThat(KeyValueOptions.parse(DEFAULTS, "names=").list("names", name -> name)).isEmpty();
  }

  @Test
  void unknownKeyIsRefusedWithTheKnownOnes() {
    assertThatThrownBy(() -> KeyValueOptions.parse(DEFAULTS, "sed=7"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("sed=7")
        .hasMessageContaining("names");
  }
}
