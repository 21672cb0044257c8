package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ItemLogsTest {
  @Test
  void progressBarLeavesItsLastState() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    byte[] log = "1%\r50%\r100%\nwindows\r\nlast\r".getBytes(UTF_8);

    ItemLogs.keepLastStates(new ByteArrayInputStream(log), out);

    assertThat(out.toString(UTF_8)).isEqualTo("100%\nwindows\r\nlast\r");
  }
}
