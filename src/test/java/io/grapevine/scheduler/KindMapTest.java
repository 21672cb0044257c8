package io.grapevine.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Kind;
import io.grapevine.job.WorkType;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KindMapTest {
  private final Set<Kind> waiting = new LinkedHashSet<>();
  private final KindMap<Integer> map = new KindMap<>(waiting::contains);

  @Test
  void kindsWithoutWaitingJobsAreForgottenWhenThereAreMany() {
    waiting.add(kind(0));
    for (int number = 0; number < 3 * KindMap.KINDS_MAX; number++) {
      int value = number;
      assertThat(map.get(kind(number), () -> value)).isEqualTo(number);
    }
    assertThat(map.values()).hasSize(KindMap.KINDS_MAX).contains(0);
    assertThat(map.find(kind(1))).isNull();
  }

  @Test
  void kindsWithWaitingJobsAreAllKept() {
    for (int number = 0; number < 2 * KindMap.KINDS_MAX; number++) {
      int value = number;
      waiting.add(kind(number));
      map.get(kind(number), () -> value);
    }
    assertThat(map.values()).hasSize(2 * KindMap.KINDS_MAX);
  }

  private static Kind kind(int number) {
    return new Kind(new WorkType("type-" + number), List.of());
  }
}
