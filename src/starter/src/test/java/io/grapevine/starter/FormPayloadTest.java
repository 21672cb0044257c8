package io.grapevine.starter;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.files.FileLayout;
import io.grapevine.job.Content;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.testing.JobSamples;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

class FormPayloadTest {
  private static final Payloads PAYLOADS = new Payloads(JsonMapper.shared());

  @TempDir private Path folder;

  record Price(BigDecimal amount) {}

  record Order(String note, Price price, List<Price> others, Map<String, Path> files) {}

  @Test
  void formWithOneFileFitsAPathOrAListWhateverItsFieldIsCalled() {
    Content form = JobSamples.form("{\"any\":null}", "/any");

    assertThat(read(form, new TypeReference<Path>() {})).hasFileName("a.bin").hasSize(9);
    assertThat(read(form, new TypeReference<List<Path>>() {}).getFirst()).hasSize(9);
  }

  record Scale(Path video, boolean mute) {}

  @Test
  void loneFileFindsTheOnlyPathOfARecordButAMisspeltFieldIsRefused() {
    var scale = new TypeReference<Scale>() {};
    Content misspelt = JobSamples.form("{\"video\":null,\"muted\":\"true\"}", "/video");

    assertThat(read(JobSamples.form("{\"any\":null}", "/any"), scale).video()).hasSize(9);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(misspelt, scale))
        .withMessageContaining("muted");
  }

  @Test
  void formWithAFurtherFieldDoesNotFitAPath() {
    Content form = JobSamples.form("{\"any\":null,\"size\":\"7\"}", "/any");

    assertThatIllegalArgumentException().isThrownBy(() -> read(form, new TypeReference<Path>() {}));
  }

  @Test
  void fieldIsReadAsJsonOnlyWhereAnObjectIsWanted() {
    String text = "{\"amount\":0.10}";
    Price price = new Price(new BigDecimal("0.10"));
    Content form = form(Map.of("note", text, "price", text, "others", List.of(text, text)));

    assertThat(read(form, new TypeReference<Order>() {}))
        .extracting(Order::note, Order::price, Order::others)
        .containsExactly(text, price, List.of(price, price));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"a\":\"/etc/passwd\"}", "{},\"note\":\"forged\""})
  void fieldNamesNeitherALocalFileNorAnotherField(String text) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read(form(Map.of("files", text)), new TypeReference<Order>() {}));
  }

  private static Content form(Map<String, Object> fields) {
    return JobSamples.form(PAYLOADS.json().writeValueAsString(fields));
  }

  @SuppressWarnings("unchecked")
  private <T> T read(Content form, TypeReference<T> type) {
    return (T)
        requireNonNull(
            PAYLOADS.read(
                form,
                PAYLOADS.json().constructType(type),
                files -> FileLayout.save(files, folder)));
  }
}
