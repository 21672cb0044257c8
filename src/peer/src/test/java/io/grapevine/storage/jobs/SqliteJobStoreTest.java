package io.grapevine.storage.jobs;

import io.grapevine.job.data.Bytes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class SqliteJobStoreTest extends SqlJobStoreContract {
  @TempDir Path directory;

  @Override
  String url() {
    return "jdbc:sqlite:" + directory.resolve("store.db");
  }

  @ParameterizedTest
  @ValueSource(strings = {"changed", "truncated", "deleted"})
  void rangeOfAChangedLargeResultIsNotRead(String damage) {
    assertRangeIsNotReadAfter(
        database -> {
          Path file = database.folder().root().resolve(large(1).digest().hex());
          byte[] bytes = Files.readAllBytes(file);
          switch (damage) {
            case "changed" -> {
              bytes[3 * Bytes.MAX_PIECE]++;
              Files.write(file, bytes);
            }
            case "truncated" -> Files.write(file, Arrays.copyOf(bytes, bytes.length - 3));
            default -> Files.delete(file);
          }
        });
  }
}
