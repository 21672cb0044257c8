package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.testing.JobSamples;
import jakarta.validation.Validation;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BatchItemsTest {
  private static final RequestBinder BINDER =
      new RequestBinder(Validation.buildDefaultValidatorFactory().getValidator());

  @Test
  void commonMembersThatAreNullCountAsAbsent() throws IOException {
    assertThat(read("{'type':null,'common':null,'items':[1,null]}"))
        .isEqualTo(read("{'items':[1,null]}"));
  }

  @Test
  void commonMembersAreStoredOnceAndReachEachItem() throws IOException {
    Content batch = read("{'common':{'a':1.10},'items':[{'b':2},{\n}]}");

    assertThat(ListTypes.isBatch(batch.mediaType())).isTrue();
    assertThat(batch.bytes().text()).containsOnlyOnce("1.10");
    ChildList items = new ChildList(batch, JobSamples.ECHO, 0);
    assertThat(List.of(requireNonNull(items.next()), requireNonNull(items.next())))
        .extracting(item -> item.payload().bytes().text())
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
  void batchThatWouldExpandWithoutLimitIsRefused() {
    String body =
        "{'common':{'a':'" + "x".repeat(200_000) + "'},'items':[" + "{},".repeat(1000) + "{}]}";

    assertThatThrownBy(() -> read(body)).hasMessageContaining("bytes");
  }

  private static Content read(String body) {
    return BINDER.bind(body.replace('\'', '"').getBytes(UTF_8), BatchItems.class).content();
  }
}
