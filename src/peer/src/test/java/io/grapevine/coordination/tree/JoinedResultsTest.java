package io.grapevine.coordination.tree;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.file;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.readFiles;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.DiskSpace;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class JoinedResultsTest {
  private static final Content NONE = json("null");

  @AutoClose private final FileFolder.Scope scope = PeerSettings.folder().open(DiskSpace::forFiles);

  @Test
  void jsonResultsBecomeAnArray() throws IOException {
    assertThat(join(null, NONE)).isEqualTo(json("[]"));
    assertThat(join(null, NONE, json("1"), json("{'a':[]}"))).isEqualTo(json("[1,{'a':[]}]"));
  }

  @Test
  void arrayBecomesAMemberOfTheArguments() throws IOException {
    assertThat(join("all", json("{'a':2}"), json("1"))).isEqualTo(json("{'all':[1],'a':2}"));
    assertThat(join("all", json("{ }"), json("1"))).isEqualTo(json("{'all':[1]}"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1,2", "1 2", "1],'admin':[true", "['a", "\uFEFF1"})
  void resultThatIsNotOneValueShiftsNoOther(String text) throws IOException {
    Content all = join(null, NONE, json(text), json("7"));
    assertThat(all.bytes().text()).isEqualTo("[null,7]");
    assertThat(all.files()).extracting(FileEntry::place).containsExactly("/0");
    assertThat(readFiles(all)).containsExactly(json(text).body());
  }

  @Test
  void filesOfResultsAndArgumentsGetTheirPlacesWithoutBeingRead() throws IOException {
    Blob unreadable = blob(Bytes.MAX_PIECE + 1).from(Blob.Source.NONE);
    Content arguments =
        Content.of(
            Content.JSON, json("{'x':null}").body(), FileList.of(List.of(file("/x", unreadable))));

    Content all =
        join(
            "a/b",
            arguments,
            files(unreadable),
            Content.ofFile("b.json", Content.JSON, unreadable),
            Content.of("image/png", unreadable));

    FilePlaces.check(all);
    assertThat(all.body()).isEqualTo(json("{'a/b':[[null],null,null],'x':null}").body());
    assertThat(all.files())
        .extracting(it -> it.place() + " " + it.name())
        .containsExactly("/a~1b/0/0 a.bin", "/a~1b/1 b.json", "/a~1b/2 bytes", "/x a.bin");
  }

  static Stream<String> values() {
    return Stream.of(
        "null",
        "true",
        "false",
        "0",
        "-1.50e+3",
        "123456789012345678901234567890",
        "''",
        "'\\'\\\\\\u00e4'",
        "'Å日😀'",
        "[ ]",
        "{'all':null, 'é':[1,'}']}",
        "'" + "日".repeat(500_000) + "'",
        "[" + "1,".repeat(200_000) + "1]");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("values")
  void resultsReplaceANullAndOtherArgumentsKeepTheirBytes(String value) throws IOException {
    for (String form :
        List.of(
            "{'äll':null,'日':#,'b':#}",
            "{'日':#,'äll':null,'b':#}",
            "{\n'日' : # , 'b' : #\n, '\\u00e4ll' : null }")) {
      Content arguments = json(form.replace("#", value));

      assertThat(JoinedResults.wouldReplace(arguments, "äll")).isFalse();
      assertThat(join("äll", arguments, json("1")).bytes().stream())
          .hasSameContentAs(json("{'äll':[1],'日':#,'b':#}".replace("#", value)).bytes().stream());
    }
  }

  @Test
  void argumentsSurviveTheEndsOfTheParsersBuffers() throws IOException {
    String members =
        IntStream.range(0, 20_000)
            .mapToObj(n -> ",'a#':#,'b#':'é#','c#':[#],'d#':true".replace("#", "" + n))
            .collect(Collectors.joining());

    assertThat(join("all", json("{'all':null" + members + "}")).bytes().stream())
        .hasSameContentAs(json("{'all':[]" + members + "}").bytes().stream());
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("values")
  void valueInThePlaceOfTheResultsIsNoticedUnlessItIsNull(String value) {
    assertThat(JoinedResults.wouldReplace(json("{'all':" + value + "}"), "all"))
        .isEqualTo(!value.equals("null"));
  }

  private Content join(@Nullable String member, Content arguments, Content... results)
      throws IOException {
    try (JoinedResults joined = new JoinedResults(scope, member)) {
      for (Content result : results) {
        joined.add(result);
      }
      return joined.finish(arguments);
    }
  }

  private static Content json(String text) {
    return Content.of(Content.JSON, text.replace('\'', '"').getBytes(UTF_8));
  }
}
