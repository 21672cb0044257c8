package io.grapevine.llm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.service.SettingsCheckTest;
import io.grapevine.starter.settings.StartupException;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.boot.context.properties.bind.Binder;

class InferencePropertiesTest {
  private static InferenceProperties bound(Map<String, Object> variables) {
    return Binder.get(SettingsCheckTest.environment(variables, Map.of()))
        .bindOrCreate("grapevine.inference", InferenceProperties.class);
  }

  @Test
  void modelServersOfThisMachineAreTheDefault() {
    assertThat(bound(Map.of()).urls()).hasSize(4);
  }

  @Test
  void emptyListMeansNoModelServers() {
    assertThat(bound(Map.of("GRAPEVINE_INFERENCE_SERVERS", "")).urls()).isEmpty();
  }

  @Test
  void keyIsForNamedServersOnly() {
    String servers = "GRAPEVINE_INFERENCE_SERVERS";
    String key = "GRAPEVINE_INFERENCE_KEY";
    InferenceProperties named = bound(Map.of(servers, "http://vllm:8000", key, "sk-1\n"));
    assertThat(named.keyForServers()).isEqualTo("sk-1");
    assertThat(named.toString()).doesNotContain("sk-1");
    assertThatThrownBy(bound(Map.of(key, "sk-1"))::keyForServers)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("grapevine.inference.servers")
        .hasMessageNotContaining("sk-1");
    assertThatThrownBy(bound(Map.of(servers, "http://a", key, "sk-1\nb"))::keyForServers)
        .isInstanceOf(StartupException.class)
        .hasMessageNotContaining("sk-1");
    assertThat(bound(Map.of(key, "")).keyForServers()).isNull();
  }

  @Test
  void slotsAreThoseOfOllamaUnlessTheyAreSet() {
    assertThat(bound(Map.of()).slotsOr("")).isEqualTo(1);
    assertThat(bound(Map.of()).slotsOr("0")).isEqualTo(1);
    assertThat(bound(Map.of()).slotsOr("4")).isEqualTo(4);
    assertThat(bound(Map.of("GRAPEVINE_INFERENCE_SLOTS", "2")).slotsOr("4")).isEqualTo(2);
  }

  @Test
  void malformedAddressStopsTheStart() {
    InferenceProperties wrong = bound(Map.of("GRAPEVINE_INFERENCE_SERVERS", "http://a:1, ollama"));
    assertThatThrownBy(wrong::urls)
        .isInstanceOf(StartupException.class)
        .hasMessageContaining("'ollama'");
  }
}
