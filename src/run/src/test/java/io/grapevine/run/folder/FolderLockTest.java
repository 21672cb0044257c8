package io.grapevine.run.folder;

import static org.awaitility.Awaitility.await;

import java.io.Closeable;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class FolderLockTest {
  @ParameterizedTest
  @CsvSource({"a, a", "a, a/b", "a/b, a"})
  void lockHoldsBackOnlyFoldersThatOverlap(String held, String wanted, @TempDir Path top)
      throws Exception {
    FutureTask<Closeable> second = new FutureTask<>(() -> FolderLock.acquire(top.resolve(wanted)));
    try (var _ = FolderLock.acquire(top.resolve(held))) {
      Thread thread = Thread.ofPlatform().start(second);
      await().until(() -> thread.getState() == Thread.State.WAITING);
      FolderLock.acquire(top.resolve("ab")).close();
    }
    second.get().close();
  }
}
