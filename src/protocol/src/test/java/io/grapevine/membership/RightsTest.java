package io.grapevine.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.job.WorkType;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RightsTest {
  private static final WorkType EMBED = new WorkType("embed");
  private static final WorkType RENDER = new WorkType("render");

  @Test
  void workerIsAllowedOnlyItsTypesAndAFullMemberAll() {
    Rights worker = new Rights(List.of(EMBED), "", false);

    assertThat(List.of(EMBED, RENDER))
        .allMatch(Rights.FULL::allows)
        .filteredOn(worker::allows)
        .containsExactly(EMBED);
  }

  @Test
  void textHasThePoolAndEachTypeOnceInOrder() {
    Rights pool = new Rights(List.of(RENDER, EMBED, RENDER), "gpus", false);

    assertThat(pool.toText()).isEqualTo("gpus,embed,render");
    assertThat(Rights.parse(pool.toText())).isEqualTo(pool);
    assertThat(Rights.parse("")).isEqualTo(Rights.FULL);
  }

  @Test
  void workerMayReturnChildrenOnlyIfItsTextSaysSoAndAFullMemberAlways() {
    Rights pool = new Rights(List.of(EMBED), "gpus", true);

    assertThat(pool.toText()).isEqualTo("gpus,embed;children");
    assertThat(Rights.parse(pool.toText())).isEqualTo(pool);
    assertThat(Rights.parse(",children").mayReturnChildren()).isFalse();
    assertThat(new Rights(List.of(), "", false)).isEqualTo(Rights.FULL);
    assertThat(Rights.FULL.toText()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {",", "gpus", "gpus,", ",a,,b", "My pool,a", ",a;children,b", ",a;all"})
  void malformedTextIsRefused(String text) {
    assertThatIllegalArgumentException().isThrownBy(() -> Rights.parse(text));
  }

  @Test
  void typesHaveALimit() {
    var types =
        IntStream.rangeClosed(0, Rights.MAX_TYPES).mapToObj(n -> new WorkType("t" + n)).toList();

    assertThatIllegalArgumentException().isThrownBy(() -> new Rights(types, "", false));
  }
}
