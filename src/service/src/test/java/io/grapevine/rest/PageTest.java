package io.grapevine.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.Sources;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The files of the web UI. What they do in a browser is the business of PageIT. */
class PageTest extends RestTest {
  private static final Path FILES = Path.of("src/service/src/main");

  @Test
  void pageRunsOnlyItsOwnFiles() throws Exception {
    for (String path : List.of("/", "/index.html", "/page/app.js")) {
      HttpResponse<String> answer = get(path);

      assertThat(answer.statusCode()).isEqualTo(200);
      assertThat(answer.body()).isNotBlank();
      assertThat(header(answer, "Content-Security-Policy"))
          .contains("default-src 'self'", "frame-ancestors 'none'", "require-trusted-types-for")
          .doesNotContain("unsafe", "http", "*");
      assertThat(header(answer, "X-Content-Type-Options")).isEqualTo("nosniff");
    }
  }

  @Test
  void unchangedFileIsNotSentAgain() throws Exception {
    HttpResponse<String> first = get("/page/app.js");

    assertThat(first.headers().firstValue("Last-Modified")).isEmpty();
    assertThat(get("/page/app.js", "If-None-Match", header(first, "ETag")).statusCode())
        .isEqualTo(304);
  }

  /**
   * A single missing export keeps the browser from running any module, so the web UI stays empty.
   */
  @Test
  void modulesImportOnlyWhatOthersExport() throws IOException {
    Pattern imports = Pattern.compile("import \\{([^}]+)} from '\\./([^']+)'");
    try (Stream<Path> files = Files.list(FILES.resolve("resources/static/page"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        for (MatchResult line : imports.matcher(Files.readString(file)).results().toList()) {
          List<String> exported =
              Pattern.compile("(?m)^export (?:async )?\\w+ (\\w+)")
                  .matcher(Files.readString(file.resolveSibling(line.group(2))))
                  .results()
                  .map(export -> export.group(1))
                  .toList();
          assertThat(line.group(1).strip().split("( as \\w+)?(,\\s*|$)"))
              .as("%s: %s", file, line.group())
              .isSubsetOf(exported);
        }
      }
    }
  }

  @Test
  void pageOfTheServiceIsNoDashboard() throws Exception {
    assertThat(get("/page/dashboard.json").body()).isEqualTo("false");
  }

  @Test
  void filesNameNoOtherHostAndNoPathFromTheRoot() throws IOException {
    for (Path file : Sources.matching("[^/]+/src/main/.*/static/.*")) {
      assertThat(Files.readString(file).replace("xmlns=\"http://www.w3.org/2000/svg\"", ""))
          .as(file.toString())
          .doesNotContain("://", "innerHTML", "src=\"/", "href=\"/", "fetch('/", "style=\"");
    }
  }
}
