package io.grapevine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WeighedMapTest {
  private final WeighedMap<Integer, String> map = new WeighedMap<>(3, 10, String::length);

  @Test
  void oldestEntriesAreEvictedAboveEitherLimit() {
    IntStream.range(0, 4).forEach(key -> map.put(key, "x"));
    assertThat(keys()).containsExactly(1, 2, 3);

    map.put(4, "123456789");
    assertThat(keys()).containsExactly(3, 4);
  }

  @Test
  void replacedAndRemovedValuesNoLongerCount() {
    map.put(0, "123456789");
    map.put(0, "x");
    map.put(1, "123456789");
    map.remove(1);
    map.put(2, "123456789");

    assertThat(keys()).containsExactly(0, 2);
  }

  private IntStream keys() {
    return IntStream.range(0, 5).filter(key -> map.get(key).isPresent());
  }
}
