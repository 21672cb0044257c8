package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.testing.RawServer;
import io.grapevine.work.http.NameResolver;
import java.net.InetAddress;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where a page leads its reader, and what a site learns on the way. */
@Tag("slow")
class RedirectTest extends ScrapeFixture {
  private static final NameResolver EVERY_NAME =
      host -> List.of(InetAddress.ofLiteral("127.0.0.1"));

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

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<meta http-equiv=refresh content='0; url=/next'>",
        "<META HTTP-EQUIV='Refresh' CONTENT='5;URL=\"/next\"'><p>You are redirected.",
        "<meta content='3,/next' http-equiv=refresh>",
        "<meta http-equiv=refresh content=''><meta http-equiv=refresh content='0;url=/next'>",
        "<base href='/x/y/'><meta http-equiv=refresh content='0; url=../../next'>",
        "<script>location = '/next'</script><noscript><meta http-equiv=refresh"
            + " content='0;url=/next'></noscript>"
      })
  void refreshIsFollowed(String page) throws Exception {
    assertThat(arrival(site("200 OK\r\nContent-Type: text/html", page))).isEqualTo("/next");
  }

  @Test
  void refreshHeaderIsFollowed() throws Exception {
    assertThat(arrival(site("200 OK\r\nRefresh: 1; url=/next", "wait"))).isEqualTo("/next");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<meta http-equiv=refresh content='300; url=/next'>",
        "<meta http-equiv=refresh content='0'>",
        "<meta http-equiv=refresh content='0; url=/start'>",
        "<meta http-equiv=refresh content='0; url=mailto:a@b.example'>",
        "<!-- <meta http-equiv=refresh content='0; url=/next'> -->",
        "<template><meta http-equiv=refresh content='0; url=/next'></template>",
        "<noscript><meta http-equiv=refresh content='0; url=/next'></noscript><p>Text"
      })
  void pageIsKeptIfItsRefreshLeadsNowhereElse(String page) throws Exception {
    assertThat(arrival(site("200 OK\r\nContent-Type: text/html", page))).isEqualTo("/start");
  }

  private static final String ARTICLE = "<p>" + "A long text. ".repeat(100);

  private static String refresh(String content) {
    return "<meta http-equiv=refresh content='%s'>".formatted(content);
  }

  @ParameterizedTest
  @CsvSource({"0,/next", "0.5,/next", "1,/start", "8,/start"})
  void fullPageIsLeftOnlyIfItRefreshesAtOnce(String delay, String arrival) throws Exception {
    String value = delay + "; url=/next";
    String head = "200 OK\r\nContent-Type: text/html";
    assertThat(arrival(site(head, refresh(value) + ARTICLE))).isEqualTo(arrival);
    assertThat(arrival(site(head + "\r\nRefresh: " + value, ARTICLE))).isEqualTo(arrival);
  }

  @Test
  void noticeOfAMoveIsLeftHoweverLongItsMenuIs() throws Exception {
    String page = refresh("5; url=/next") + "<nav>" + ARTICLE + "</nav><p>We have moved.";
    assertThat(arrival(site("200 OK\r\nContent-Type: text/html", page))).isEqualTo("/next");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "404 Not Found\r\nContent-Type: text/html",
        "200 OK\r\nContent-Type: image/png",
        "200 OK\r\nContent-Type: application/json"
      })
  void errorsAndDataAreKeptIfTheyRefreshLater(String head) throws Exception {
    assertThat(arrival(site(head + "\r\nRefresh: 5; url=/next", "[1]"))).isEqualTo("/start");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 8})
  void endlessRefreshesGiveThePageThatWasAskedFor(int delay) throws Exception {
    AtomicInteger requests = new AtomicInteger();
    RawServer site =
        server(
            (line, out) -> {
              String page = refresh(delay + "; url=/slide" + requests.incrementAndGet());
              out.write(
                  RawServer.response("200 OK\r\nContent-Type: text/html", page.getBytes(UTF_8)));
            });
    assertThat(arrival(site)).isEqualTo("/start");
    assertThat(requests).hasValue(6);
  }

  @Test
  void queryOfARefreshHasTheEncodingOfItsPage() throws Exception {
    String head = "200 OK\r\nContent-Type: text/html; charset=windows-1252";
    assertThat(arrival(site(head, refresh("0; url=/&uuml;?q=&uuml;")))).isEqualTo("/%C3%BC?q=%FC");
  }

  private static String redirect(String location, String... cookies) {
    return "302 Found\r\nLocation: "
        + location
        + Arrays.stream(cookies).map("\r\nSet-Cookie: "::concat).collect(Collectors.joining());
  }

  @Test
  void cookieIsSentBackWithinTheFetch() throws Exception {
    RawServer server =
        site(redirect("/next", "a=1; Path=/", "b=2; Path=/x", "c=3; Secure", "d=4; Max-Age=0"), "");
    WebScrapeHandler handler = handler();
    scrape(handler, server.url("/start"));
    assertThat(server.requests().getFirst()).doesNotContain("Cookie");
    assertThat(server.requests().getLast()).contains("Cookie: a=1\n");
    scrape(handler, server.url("/other"));
    assertThat(server.requests().getLast()).as("a later fetch").doesNotContain("Cookie");
  }

  @ParameterizedTest
  @CsvSource({
    "www.shop.example,img.shop.example,wide=2",
    "www.shop.example,other.example,",
    "www.shop.co.uk,bank.co.uk,"
  })
  void cookieIsNotSentToAnotherSite(String from, String to, String sent) throws Exception {
    AtomicInteger port = new AtomicInteger();
    RawServer server =
        server(
            (line, out) -> {
              String head =
                  line.startsWith("GET /start ")
                      ? redirect(
                          "http://%s:%d/".formatted(to, port.get()),
                          "own=1; Path=/",
                          "wide=2; Path=/; Domain=shop.example",
                          "all=3; Path=/; Domain=co.uk")
                      : "200 OK";
              out.write(RawServer.response(head, new byte[0]));
            });
    port.set(server.port());
    scrape(
        handler(LOOPBACK, EVERY_NAME, FETCH_TIMEOUT),
        "http://%s:%d/start".formatted(from, port.get()));
    assertThat(server.requests()).hasSize(2);
    if (sent == null) {
      assertThat(server.requests().getLast()).doesNotContain("Cookie");
    } else {
      assertThat(server.requests().getLast()).contains("Cookie: " + sent + "\n");
    }
  }
}
