package io.grapevine.cli.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptSettingsTest {
  @Test
  void givenSettingReplacesOnlyThatOfItsName(@TempDir Path folder) throws IOException {
    KeptSettings.read(folder)
        .with(
            List.of("--a.b=1", "--c.d=x=ä"), Map.of("SERVER_PORT", "1", "GRAPEVINE_KEY", "secret"))
        .write(folder);

    KeptSettings next = KeptSettings.read(folder).with(List.of("--a.b=2"), Map.of("TERM", "vt100"));

    assertThat(next.options()).containsExactly("--c.d=x=ä", "--a.b=2");
    assertThat(next.variables()).isEqualTo(Map.of("SERVER_PORT", "1"));
  }

  @Test
  void repeatedSettingIsNoChange() throws IOException {
    KeptSettings kept = new KeptSettings(List.of("--a.b=1", "--c.d=2"));

    assertThat(kept.with(List.of("--a.b=1"), Map.of()).isSameAs(kept)).isTrue();
    assertThat(kept.with(List.of("--a.b=3"), Map.of()).isSameAs(kept)).isFalse();
  }

  @Test
  void lineBreakCannotAddASetting() {
    KeptSettings none = new KeptSettings(List.of());

    assertThatThrownBy(() -> none.with(List.of("--a.b=1\n--c.d=2"), Map.of()))
        .hasMessageContaining("--a.b has a line break");
  }

  @Test
  void variablesOfOtherSpringApplicationsAreNotKept() throws IOException {
    Map<String, String> shell =
        Map.of(
            "SPRING_DATASOURCE_PASSWORD",
            "x",
            "SERVER_SSL_KEY_PASSWORD",
            "x",
            "GRAPEVINE_NAME",
            "box");

    assertThat(new KeptSettings(List.of()).with(List.of(), shell).lines())
        .containsExactly("GRAPEVINE_NAME=box");
  }
}
