package io.grapevine.run.console;

import static io.grapevine.run.console.StandardStream.STDERR;
import static io.grapevine.run.console.StandardStream.STDOUT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.run.channel.JobChannel;
import io.grapevine.testing.FakeChannels;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class OutputLogTest {
  private static final String END = "the end";

  @TempDir private Path folder;
  private OutputLog log;

  @BeforeEach
  void open() throws IOException {
    Files.createFile(folder.resolve("stdout"));
    Files.createFile(folder.resolve("stderr"));
    log = new OutputLog(folder);
    log.open();
  }

  @AfterEach
  void close() {
    log.close();
  }

  @Test
  void orderOfTheOutputsIsKeptForLaterReadersAndAcrossARestart() throws IOException {
    try (JobChannel follower = connect("output/0/0/follow")) {
      for (StandardStream stream : List.of(STDERR, STDOUT, STDERR, STDOUT)) {
        append(stream, "ab");
        assertThat(next(follower)).isEqualTo(stream + " ab");
      }
    }
    log.close();
    append(STDERR, "late");
    log = new OutputLog(folder);
    log.open();

    assertThat(all("output/0/0"))
        .containsExactly("STDERR ab", "STDOUT ab", "STDERR ab", "STDOUT ab", "STDERR late");
    assertThat(all("output/3/3")).containsExactly("STDERR b", "STDOUT b", "STDERR late");
    assertThat(all("output/1/-1")).containsExactly("STDOUT b", "STDOUT ab");
  }

  @Test
  void followerGetsTheLastBytesAlthoughTheFilesAreDeleted() throws IOException {
    try (JobChannel follower = connect("output/0/0/follow")) {
      append(STDOUT, "last");
      Files.delete(folder.resolve("stdout"));
      log.close();

      assertThat(List.of(next(follower), next(follower))).containsExactly("STDOUT last", END);
    }
  }

  @Test
  void outputIsNotDiscardedBeforeAFollowerHasItAndNeverSentAsZeros() throws IOException {
    long kept = OutputLog.KEPT_BYTES;
    try (var _ = connect("output/" + (kept + 10) + "/-1/follow")) {
      assertThat(log.discard(STDOUT, kept + 50)).isEqualTo(kept + 10);
    }
    try (var file = new RandomAccessFile(folder.resolve("stdout").toFile(), "rw")) {
      file.setLength(kept + 100);
    }

    try (JobChannel late = connect("output/" + (kept - 5) + "/-1")) {
      assertThat(next(late)).isEqualTo("STDOUT " + "\0".repeat(5));
      assertThatIOException().isThrownBy(() -> next(late)).withMessageContaining("discarded");
    }
  }

  @Test
  void hostileOrderLosesNoOutput() {
    byte[] stored = ByteBuffer.allocate(27).putLong(-7).putLong(Long.MAX_VALUE).putLong(1).array();
    OutputOrder.Reader turns = new OutputOrder(stored).reader();
    OutputCursor sizes = new OutputCursor(5, 3);

    OutputCursor at = OutputCursor.START;
    for (OutputOrder.Turn turn; (turn = turns.next(at, sizes)) != null; ) {
      at = at.with(turn.stream(), turn.end());
    }

    assertThat(at).isEqualTo(sizes);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "0300000000000000",
        "0100010000000000",
        "01000000ffffffff",
        "0100000000010000",
        "010000000000000261",
        "0100"
      })
  void malformedRecordIsRefused(String hex) {
    var in = new ByteArrayInputStream(HexFormat.of().parseHex(hex));

    assertThatIOException().isThrownBy(() -> new OutputRecord().readFrom(in));
  }

  @ParameterizedTest
  @ValueSource(strings = {"output", "output/-2/0", "output/0/99999999999999999999", "output/0/0/x"})
  void malformedOffsetsAreRefused(String name) {
    assertThatIOException().isThrownBy(() -> connect(name)).withMessageContaining("two offsets");
  }

  private void append(StandardStream stream, String text) throws IOException {
    Files.writeString(folder.resolve(stream.fileName()), text, APPEND);
  }

  private JobChannel connect(String name) throws IOException {
    return FakeChannels.connect(name, log);
  }

  private List<String> all(String name) throws IOException {
    List<String> records = new ArrayList<>();
    try (JobChannel channel = connect(name)) {
      for (String record = next(channel); !record.equals(END); record = next(channel)) {
        records.add(record);
      }
    }
    return records;
  }

  private static String next(JobChannel channel) throws IOException {
    OutputRecord record = new OutputRecord();
    if (!record.readFrom(channel.input())) {
      return END;
    }
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    record.writeBodyTo(text);
    return text.size() == 0 ? next(channel) : record.stream() + " " + text.toString(UTF_8);
  }
}
