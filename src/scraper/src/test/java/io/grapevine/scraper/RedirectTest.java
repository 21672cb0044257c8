package io.grapevine.scraper;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.RawServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Where a page leads its reader, and what a site learns on the way. */
@Tag("slow")
class RedirectTest extends ScrapeFixture {
  /** Answers {@code /start} with these bytes, and every other path with a page. */
  private RawServer site(String head, String body) throws Exception {
    return server(
        (line, out) ->
            out.write(
                line.startsWith("GET /start ")
                    ? RawServer.response(head, body.getBytes(UTF_8))
                    : RawServer.response("200 OK\r\nContent-Type: text/plain", new byte[0])));
  }

  private String arrival(RawServer site) throws Exception {
    String finalUrl = scrape(handler(), site.url("/start")).path("finalUrl").asString();
    assertThat(finalUrl).startsWith(site.url(""));
    return finalUrl.substring(site.url("").length());
  }

  @ParameterizedTest
  @CsvSource({
    "/a b,/a%20b",
    "\\a\\b,/a/b",
    "/a#part,/a",
    "?q=1,/start?q=1",
    "../../a/./b/..,/a/",
    "/a?x=\\,/a?x=%5C",
    "http:/a,/a"
  })
  void locationIsReadAsBrowsersDo(String location, String arrival) throws Exception {
    assertThat(arrival(site("302 Found\r\nLocation: " + location, ""))).isEqualTo(arrival);
  }

  @Test
  void bytesOfALocationAreKept() throws Exception {
    String utf8 = new String("/für/عام".getBytes(UTF_8), ISO_8859_1);
    assertThat(arrival(site("301 Moved\r\nLocation: " + utf8, "")))
        .isEqualTo("/f%C3%BCr/%D8%B9%D8%A7%D9%85");
    assertThat(arrival(site("301 Moved\r\nLocation: /für", ""))).isEqualTo("/f%FCr");
  }

  @Test
  void redirectToAnotherSchemeNamesThePage() throws Exception {
    RawServer site = site("302 Found\r\nLocation: market://details?id=a", "");
    assertThat(failureOf(handler(), site.url("/start")).detail())
        .startsWith(site.url("/start"))
        .contains("market://");
  }

  @Test
  void emptyLocationIsNoRedirect() throws Exception {
    assertThat(arrival(site("302 Found\r\nLocation: ", ""))).isEqualTo("/start");
  }

  @Test
  void cookieOfARedirectIsNotSentBack() throws Exception {
    RawServer site = site("302 Found\r\nLocation: /next\r\nSet-Cookie: a=1", "");

    assertThat(arrival(site)).isEqualTo("/next");
    assertThat(site.requests().getLast()).doesNotContain("Cookie");
  }
}
