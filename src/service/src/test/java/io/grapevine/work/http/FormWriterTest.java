package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.libp2p.fuzz.Cost;
import io.grapevine.work.WorkFailedException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class FormWriterTest {
  @Test
  void fieldWhoseRepeatedNameWouldMakeAHugeFormIsRefused() {
    assertThatThrownBy(() -> repeatedField("n".repeat(40_000), 1_000))
        .isInstanceOf(WorkFailedException.class)
        .hasMessageContaining("send JSON");
  }

  @Test
  void nameOfAFieldCountsAsItIsEscaped() {
    assertThatThrownBy(() -> repeatedField("\\n".repeat(20_000), 1_000))
        .isInstanceOf(WorkFailedException.class)
        .hasMessageContaining("send JSON");
  }

  @Test
  void valuesOfAFieldShareOneHeaderOnTheHeap() throws Exception {
    assertThat(Cost.allocatedBy(() -> repeatedField("n".repeat(10_000), 1_000).iterator().next()))
        .isLessThan(2_000_000);
  }

  private static Stream<Bytes> repeatedField(String name, int values) {
    String json = "{\"%s\":[%s0]}".formatted(name, "0,".repeat(values - 1));
    return new FormWriter(Content.of(Content.FIELDS, json.getBytes(UTF_8)))
        .pieces(() -> JsonMapper.shared().readTree(json));
  }
}
