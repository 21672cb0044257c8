package io.grapevine.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JoinedResultsTest {
  private static final Content NONE = json("null");

  @AutoClose private final Spool.Scope spool = PeerSettings.spool().open();

  @Test
  void jsonResultsBecomeAnArray() throws IOException {
    assertThat(join(null, NONE)).isEqualTo(json("[]"));
    assertThat(join(null, NONE, json("1"), json("{'a':[]}"))).isEqualTo(json("[1,{'a':[]}]"));
  }

  @Test
  void arrayBecomesAMemberOfTheArguments() throws IOException {
    assertThat(join("all", json("{'a':2}"), json("1"))).isEqualTo(json("{'all':[1],'a':2}"));
    assertThat(join("all", json("{ }"), json("1"))).isEqualTo(json("{'all':[1] }"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "1,2", "1 2", "1],'admin':[true", "['a", "\uFEFF1"})
  void resultThatIsNotOneValueShiftsNoOther(String text) throws IOException {
    assertThat(join(null, NONE, json(text), json("7")).bytes().text())
        .contains("\r\n\r\n[null,7]\r\n", "name=\"0\"");
  }

  @Test
  void filesAndArgumentsThatAreAFormBecomeParts() throws IOException {
    String large = "x".repeat(3 * Bytes.MAX_PIECE);
    Content form =
        join(
            "a b",
            Content.of("multipart/form-data;boundary=x", "inner".getBytes(UTF_8)),
            json("1"),
            Content.of("image/png", large.getBytes(UTF_8)));

    String boundary = form.mediaType().replace("multipart/form-data;boundary=", "");
    assertThat(
            new String(form.bytes().stream().readAllBytes(), UTF_8)
                .replace(boundary, "B")
                .replace(large, "large"))
        .isEqualTo(
            """
            --B
            Content-Disposition: form-data; name="$"
            Content-Type: application/json

            {"a b":[1,null]}
            --B
            Content-Disposition: form-data; name="a%20b/1"; filename="result"
            Content-Type: image/png

            large
            --B
            Content-Disposition: form-data; name="$arguments"; filename="result"
            Content-Type: multipart/form-data;boundary=x

            inner
            --B--
            """
                .replace("\n", "\r\n"));
  }

  private Content join(@Nullable String member, Content arguments, Content... results)
      throws IOException {
    try (JoinedResults joined = new JoinedResults(spool, member)) {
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
