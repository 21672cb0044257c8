package io.grapevine.scraper.page;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.scraper.page.html.HtmlContent;
import io.grapevine.testing.Programs;
import java.nio.charset.UnsupportedCharsetException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EncodingTest {
  private static final HtmlContent.Limits LIMITS = new HtmlContent.Limits(10_000, 100, 100);

  /** Reads pages, and prints for each whether it has the expected text, or what is missing. */
  static final class Reader {
    private Reader() {}

    public static void main(String[] arguments) throws InterruptedException {
      print("text/plain", "Grüße aus Köln und Düsseldorf", "Grüße aus Köln und Düsseldorf");
      print("text/plain; charset=macintosh", "plain", "plain");
      print("text/plain; charset=macintosh", "K\u009Aln", "Köln");
    }

    private static void print(String type, String bytes, String text) throws InterruptedException {
      var reader = new DocumentReader("http://a.example/", MediaType.parse(type), LIMITS);
      try {
        WebDocument page = reader.read(new Body(bytes.getBytes(ISO_8859_1), false));
        System.out.println(page.text().equals(text));
      } catch (UnsupportedCharsetException missing) {
        System.out.println(missing.getCharsetName());
      }
    }
  }

  @Test
  @Tag("nightly")
  void javaWithoutExtendedCharsetsReadsPagesAndNamesAnEncodingThatItLacks() {
    List<String> command = Programs.java("--limit-modules", "java.se");
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Reader.class.getName()));

    assertThat(Programs.run(Path.of("."), command).lines()).endsWith("true", "true", "x-MacRoman");
  }
}
