package io.grapevine.scraper.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SessionIdsTest {
  private static final String SITE = "https://example.com/";
  private static final String ID = "0f3a9c1e5b7d4f60a1b2c3d4e5f60718";

  @ParameterizedTest
  @CsvSource({
    "a?sid=ID, a",
    "a?PHPSESSID=7&p=2, a?p=2",
    "a?p=2&session_id=ID&q=3, a?p=2&q=3",
    "a?s=ID;topic=1, a?topic=1",
    "a?CFID=12&CFTOKEN=34, a",
    "a?sid=123e4567-e89b-12d3-a456-426614174000, a",
    "a?sid=9f3c07ab, a",
    "a?sessionid=8273645519, a",
    "a?session=Xk3_pQ-aZr9Lm_2bTq-wEg, a",
    ";jsessionid=ID.node1, ''",
    "a;jsessionid=ID?p=2, a?p=2",
    "a;JSESSIONID=ID/b, a/b",
    "(S(lit3py55t21z5v55vlm25s55))/a.aspx, a.aspx",
    "shop/(X(1)S(lit3py55t21z5v55vlm25s55))/a, shop/a"
  })
  void sessionIdIsRemoved(String link, String page) {
    assertThat(
            SessionIds.removedFrom(
                List.of(SITE + link.replace("ID.", ID + ".").replace("=ID", "=" + ID))))
        .containsExactly(SITE + page);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "story?sid=12",
        "story?sid=1234567890123456789",
        "talk?session=20260101",
        "talk?session=The-Art-Of-War-And-Peace",
        "?s=iphone15promax",
        "talk?session=opening-keynote-2026",
        "a?newsid=" + ID,
        "a?id=" + ID,
        "wiki/(film)/a",
        "a?"
      })
  void linkThatOnlyLooksAlikeStays(String link) {
    assertThat(SessionIds.removedFrom(List.of(SITE + link))).containsExactly(SITE + link);
  }

  @Test
  void valueThatTellsLinksApartIsNoSession() {
    List<String> stories = List.of(SITE + "story?sid=1" + ID, SITE + "story?sid=2" + ID);
    assertThat(SessionIds.removedFrom(stories)).isEqualTo(stories);
  }
}
