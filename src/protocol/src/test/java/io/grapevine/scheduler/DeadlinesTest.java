package io.grapevine.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.scheduler.core.Deadlines;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.Randomised;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class DeadlinesTest {
  @Test
  void nextDeadlineIsTheEarliestOfAllKeys() {
    Randomised.runs(200)
        .check(
            random -> {
              Deadlines<Integer> deadlines = new Deadlines<>();
              Map<Integer, Instant> model = new HashMap<>();
              for (int step = 0; step < 100; step++) {
                int key = random.nextInt(10);
                Instant at = JobSamples.START.plusSeconds(random.nextInt(20));
                if (random.nextInt(4) == 0) {
                  deadlines.set(key, Optional.empty());
                  model.remove(key);
                } else if (random.nextInt(4) == 0) {
                  List<Integer> due =
                      model.entrySet().stream()
                          .filter(entry -> !entry.getValue().isAfter(at))
                          .map(Map.Entry::getKey)
                          .toList();
                  assertThat(deadlines.due(at)).containsExactlyInAnyOrderElementsOf(due);
                  due.forEach(model::remove);
                } else {
                  deadlines.set(key, Optional.of(at));
                  model.put(key, at);
                }
                assertThat(deadlines.earliest())
                    .isEqualTo(model.values().stream().min(Instant::compareTo));
              }
            });
  }

  @Test
  void earliestDeadlineComesFirst() {
    Deadlines<String> deadlines = new Deadlines<>();
    deadlines.set("late", Optional.of(JobSamples.START.plusSeconds(2)));
    deadlines.set("early", Optional.of(JobSamples.START.plusSeconds(1)));
    assertThat(deadlines.due(JobSamples.START.plusSeconds(2))).containsExactly("early", "late");
  }
}
