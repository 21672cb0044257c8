package io.grapevine.run.supervisor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.run.system.Signal;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
@Timeout(120)
@Tag("slow")
class TerminalSessionTest {
  @Test
  void signalSparesAGroupOfAnotherSessionThatHasTheNumberOfTheForeground() throws IOException {
    Process other = new ProcessBuilder("setsid", "sh", "-c", "echo $$; read _").start();
    try {
      int group = Integer.parseInt(other.inputReader().readLine());

      assertThat(new TerminalSession(Integer.MAX_VALUE, group).signal(Signal.KILL)).isFalse();
      assertThat(new TerminalSession(group, group).signal(Signal.KILL)).isTrue();
    } finally {
      other.destroyForcibly();
    }
  }
}
