package io.grapevine.run.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.grapevine.run.channel.JobChannel;
import io.grapevine.testing.FakeChannels;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class RunInputTest {
  private final FakePipe pipe = new FakePipe();
  @TempDir private Path folder;

  @Test
  void inputContinuesAtTheRightByteAfterARestart() throws IOException {
    try (RunInput before = started(0)) {
      assertThat(send(before, "abcd", false)).isZero();
    }

    try (RunInput after = new RunInput(folder, 0)) {
      assertThat(after.resume(pipe)).isTrue();
      assertThat(send(after, "efg", true)).isEqualTo(4);
    }
    assertThat(pipe.text()).isEqualTo("abcdefg.");
  }

  @Test
  void inputIsNotResumedAfterACrashDuringAWriteToThePipe(@TempDir Path crashed) throws IOException {
    RunInput.Pipe crashing =
        new RunInput.Pipe() {
          @Override
          public int offer(byte[] bytes, int offset, int length) {
            try {
              Files.copy(folder.resolve("input.state"), crashed.resolve("input.state"));
            } catch (IOException failed) {
              throw new AssertionError(failed);
            }
            return length;
          }

          @Override
          public void awaitRoom() {}

          @Override
          public void end() {}
        };
    try (RunInput before = new RunInput(folder, 0);
        RunInput after = new RunInput(crashed, 0)) {
      before.rewind();
      before.start(crashing);
      send(before, "a", false);

      assertThat(after.resume(pipe)).isFalse();
    }
  }

  @Test
  void newChannelReplacesTheOldOneWithoutEndingTheInput() throws IOException {
    try (RunInput input = started(0);
        JobChannel old = FakeChannels.connect("input", input)) {
      assertThat(new DataInputStream(old.input()).readLong()).isZero();

      send(input, "new", false);

      assertThatIOException().isThrownBy(() -> old.input().read());
      assertThat(pipe.text()).isEqualTo("new");
    }
  }

  @Test
  void bytesAfterTheEndOfTheInputAreRefused() throws IOException {
    try (RunInput input = started(0)) {
      send(input, "a", true);

      assertThatIOException()
          .isThrownBy(() -> send(input, "b", false))
          .withMessageContaining("has ended");
    }
  }

  @Test
  void nextStartGetsTheWholeInputAlsoAfterARestart() throws IOException {
    try (RunInput before = started(8)) {
      send(before, "12345678", true);
    }
    FakePipe second = new FakePipe();

    try (RunInput after = new RunInput(folder, 8)) {
      assertThat(after.resume(pipe)).isTrue();
      after.pause();
      assertThat(after.canReplay()).isTrue();
      after.rewind();
      after.start(second);

      await().atMost(Duration.ofMinutes(1)).until(second::text, "12345678."::equals);
    }
  }

  @Test
  void inputBeyondTheLimitOfTheCopyCannotBeReplayed() throws IOException {
    try (RunInput input = started(8)) {
      send(input, "123456789", true);

      assertThat(input.canReplay()).isFalse();
    }
  }

  private RunInput started(long copyMax) throws IOException {
    RunInput input = new RunInput(folder, copyMax);
    input.rewind();
    input.start(pipe);
    return input;
  }

  /** Returns the offset at which the worker has asked to continue. */
  private static long send(RunInput input, String text, boolean isLast) throws IOException {
    try (JobChannel channel = FakeChannels.connect("input", input)) {
      DataInputStream confirmations = new DataInputStream(channel.input());
      long start = confirmations.readLong();
      channel.output().write(text.getBytes(UTF_8));
      for (long confirmed = start; confirmed < start + text.length(); ) {
        confirmed = confirmations.readLong();
      }
      if (isLast) {
        channel.closeWrite();
        assertThat(confirmations.read()).isEqualTo(-1);
      }
      return start;
    }
  }
}
