package io.grapevine.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.junit.jupiter.api.Test;

class CommandExceptionTest {
  @Test
  void explanationNamesADiskThatFails() {
    assertThat(CommandException.explain(new FileSystemException("a", "b", "Input/output error")))
        .isEqualTo("a -> b: Input/output error. A disk of this machine has failed. Check it.");
  }

  @Test
  void explanationNamesADiskThatIsFull() {
    assertThat(CommandException.explain(new IOException("No space left on device")))
        .isEqualTo("No space left on device. A disk of this machine is full. Make room there.");
  }

  @Test
  void explanationDoesNotBlameThisMachineForTheErrorOfAnother() {
    String told = "The run failed at box: No space left on device";
    assertThat(CommandException.explain(new CommandException(told))).isEqualTo(told);
  }
}
