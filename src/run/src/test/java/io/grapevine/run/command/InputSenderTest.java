package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.console.FakePipe;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.socket.Session;
import io.grapevine.testing.FakeChannels;
import java.io.IOException;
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
    InputSender.Source broken =
        (offset, _) -> {
          if (offset > 0) {
            throw new Session.InputException("Input/output error");
          }
          return "half".getBytes(UTF_8);
        };

    assertThatThrownBy(() -> send(broken))
        .isInstanceOf(Session.InputException.class)
        .hasMessageContaining("Input/output error");
    assertThat(pipe.text()).doesNotContain(".");
  }

  @Test
  void terminalThatHangsUpEndsTheInput() throws IOException {
    TypedKeys keys = new TypedKeys();
    keys.add("keys".getBytes(UTF_8));
    keys.end();

    send(keys::read);

    assertThat(pipe.text()).isEqualTo("keys.");
  }

  private void send(InputSender.Source source) throws IOException {
    try (RunInput input = new RunInput(folder, 0)) {
      input.rewind();
      input.start(pipe);
      try (JobChannel channel = FakeChannels.connect(RunInput.CHANNEL, input)) {
        new InputSender(source, () -> true).send(channel);
      }
    }
  }
}
