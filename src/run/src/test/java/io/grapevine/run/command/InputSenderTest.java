package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.channel.JobChannel;
import io.grapevine.run.console.FakePipe;
import io.grapevine.run.console.RunInput;
import io.grapevine.testing.FakeChannels;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class InputSenderTest {
  private final FakePipe pipe = new FakePipe();
  @TempDir private Path folder;

  @Test
  void inputThatBreaksOffNeverPassesForAWholeOne() {
    assertThatThrownBy(() -> sendAndBreak("half", false))
        .isInstanceOf(InputSender.InputLostException.class)
        .hasMessageContaining("Input/output error");

    assertThat(pipe.text()).doesNotContain(".");
  }

  @Test
  void terminalThatHangsUpEndsTheInput() throws IOException {
    sendAndBreak("keys", true);

    assertThat(pipe.text()).isEqualTo("keys.");
  }

  @Test
  void inputThatCannotBeReadAtAllIsEmpty() throws IOException {
    sendAndBreak("", false);

    assertThat(pipe.text()).isEqualTo(".");
  }

  private void sendAndBreak(String text, boolean isTerminal) throws IOException {
    InputStream broken =
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new IOException("Input/output error");
          }

          @Override
          public int read(byte[] bytes, int offset, int length) throws IOException {
            return read();
          }
        };
    InputStream start = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    try (RunInput input = new RunInput(folder, 0)) {
      input.rewind();
      input.start(pipe);
      try (JobChannel channel = FakeChannels.connect(RunInput.CHANNEL, input)) {
        new InputSender(new SequenceInputStream(start, broken), isTerminal, 0, () -> true)
            .send(channel);
      }
    }
  }
}
