package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Content;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.problem.ProblemException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchItemsTest {
  @Test
  void commonMembersAreStoredOnceAndReachEachItem() {
    Content batch = read("{'common':{'a':1.10},'items':[{'b':2},{\n}]}");

    assertThat(ShareFormat.isBatch(batch)).isTrue();
    assertThat(batch.bytes().text()).containsOnlyOnce("1.10");
    assertThat(ShareFormat.items(batch))
        .extracting(Bytes::text)
        .containsExactly("{\"a\":1.10,\"b\":2}", "{\"a\":1.10}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'common':[],'items':[{}]}",
        "{'common':{'a':1},'items':[7]}",
        "{'common':{'a':1},'items':[{'a':2}]}"
      })
  void commonMembersThatDoNotFitTheItemsAreRefused(String body) {
    assertThatThrownBy(() -> read(body)).isInstanceOf(ProblemException.class);
  }

  @Test
  void storedBatchThatWouldExpandWithoutLimitIsRefused() {
    String lines = "{\"a\":\"" + "x".repeat(200_000) + "\"}\n" + "{}\n".repeat(1000);
    Content batch = Content.of(ShareFormat.COMMON_ITEMS_MEDIA_TYPE, lines.getBytes(UTF_8));

    assertThatThrownBy(() -> ShareFormat.items(batch)).hasMessageContaining("bytes");
  }

  private static Content read(String body) {
    return BatchItems.ofDocument(body.replace('\'', '"').getBytes(UTF_8)).content();
  }
}
