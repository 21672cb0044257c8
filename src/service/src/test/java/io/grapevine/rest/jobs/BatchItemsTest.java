package io.grapevine.rest.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.problem.ProblemException;
import jakarta.validation.Validation;
import org.junit.jupiter.api.Test;

class BatchItemsTest {
  private static final RequestBinder BINDER =
      new RequestBinder(Validation.buildDefaultValidatorFactory().getValidator());

  @Test
  void typeThatIsNullCountsAsAbsent() {
    assertThat(read("{'type':null,'items':[1,null]}")).isEqualTo(read("{'items':[1,null]}"));
  }

  @Test
  void commonMembersAreRefusedRatherThanDropped() {
    assertThatThrownBy(() -> read("{'common':{'a':1},'items':[{}]}"))
        .isInstanceOf(ProblemException.class);
  }

  @Test
  void wrongNameOfATypeIsNamedAsTheCause() {
    assertThatThrownBy(() -> read("{'type':'read_page','items':[1]}"))
        .hasMessageContaining("such as web-scrape");
  }

  private static BatchItems read(String body) {
    return BINDER.bind(body.replace('\'', '"').getBytes(UTF_8), BatchItems.class);
  }
}
