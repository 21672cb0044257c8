package io.grapevine.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.DigestTable.DigestKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DigestTableTest {
  @Test
  void tableAgreesWithAHashMapUnderRandomInsertionsAndRemovals() {
    Random random = new Random(1);
    DigestTable table = new DigestTable(1);
    Map<DigestKey, Long> expected = new HashMap<>();

    for (long step = 0; step < 20_000; step++) {
      DigestKey key = new DigestKey(random.nextInt(40), random.nextInt(40));
      int slot = table.find(key);
      assertThat(slot < 0 ? null : table.get(slot, 0)).isEqualTo(expected.get(key));
      if (slot >= 0 && random.nextBoolean()) {
        table.remove(slot);
        expected.remove(key);
      } else {
        table.set(table.add(key), 0, step);
        expected.put(key, step);
      }
    }

    assertThat(table.size()).isEqualTo(expected.size());
  }
}
