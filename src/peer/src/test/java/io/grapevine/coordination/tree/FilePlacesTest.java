package io.grapevine.coordination.tree;

import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.file;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.files.FileLayout;
import io.grapevine.job.Content;
import io.grapevine.job.FileList;
import io.grapevine.job.data.JsonText;
import io.grapevine.libp2p.fuzz.Cost;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class FilePlacesTest {
  @TempDir private Path folder;

  @Test
  void pathsReplaceOnlyTheirNullsAndEqualNamesDoNotCollide() throws IOException {
    String shape = "{'" + "€😀".repeat(5_000) + "':null, 'a/b' : %s,'n':[1.10,\n%s,null]}";
    ByteArrayOutputStream json = new ByteArrayOutputStream();

    Set<String> saved =
        FilePlaces.save(
            value(shape.formatted(null, null), "/n/1", "/a~1b"),
            files -> FileLayout.save(files, folder),
            json);

    JsonNode tree = JsonMapper.shared().readTree(json.toByteArray());
    assertThat(json.toString(UTF_8))
        .isEqualTo(shape.replace('\'', '"').formatted(tree.at("/a~1b"), tree.at("/n/1")));
    assertThat(saved).hasSize(2);
    for (String place : List.of("/n/1", "/a~1b")) {
      assertThat(Path.of(tree.at(place).asString()))
          .startsWith(folder)
          .hasFileName("a.bin")
          .hasContent(place);
    }
  }

  @Test
  void loneFileBecomesItsPath() throws IOException {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    Set<String> saved =
        FilePlaces.save(value("", ""), files -> FileLayout.save(files, folder), json);
    assertThat(saved).map(JsonText::quoted).containsExactly(json.toString(UTF_8));
  }

  @ParameterizedTest
  @CsvSource({"[1], /0", "[null], /1", "[null], /00", "[[null]], /0", "[nul, /0", "[null], /0 /0"})
  void fileWithoutItsOwnNullPlaceholderIsRefused(String json, String places) {
    Content value = value(json, places.split(" "));
    assertThatIllegalArgumentException().isThrownBy(() -> FilePlaces.check(value));
  }

  @Test
  void placeIsFoundAtAnyDepthAndUpToTheLongestPointer() throws IOException {
    String name = "n".repeat(998);
    FilePlaces.check(value("{'%s':{'':null}}".formatted(name), "/" + name + "/"));
    FilePlaces.check(value("[[],{'~':[{},1,null]},[[null]],null]", "/1/~0/2", "/2/0/0", "/3"));
  }

  @ParameterizedTest
  @CsvSource({"1, 50000", "450, 1"})
  void placeholderCheckAllocatesLittleDespiteLongNamesAndDeepNesting(int depth, int nameLength)
      throws Exception {
    int nulls = 1_000;
    String opening = ("{'" + "n".repeat(nameLength) + "':").repeat(depth);
    Content value =
        value(
            "[%s[%s0]%s,null]".formatted(opening, "null,".repeat(nulls), "}".repeat(depth)), "/1");

    assertThat(Cost.allocatedBy(() -> FilePlaces.check(value))).isLessThan(nulls * 4_000L);
  }

  /** Each file has its place as its content. */
  private static Content value(String json, String... places) {
    return Content.of(
        Content.JSON,
        content(json.replace('\'', '"')).body(),
        FileList.of(
            Arrays.stream(places).map(place -> file(place, content(place).body())).toList()));
  }
}
