package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ItemsTest {
  private static Items items(String... options) throws IOException {
    return Items.parse(
        List.of(options), new ByteArrayInputStream("a b.wav\n\nc,d.wav\n".getBytes(UTF_8)));
  }

  @Test
  void listsAreMultipliedAndTheLastChangesFastest() throws IOException {
    Items items = items("rate=0.1,0.01", "seed=1-500");

    assertThat(items.count()).isEqualTo(1000);
    assertThat(items.fill("{rate}/{seed}", 501)).isEqualTo("0.01/2");
    assertThat(items.folders().get(501)).isEqualTo("rate=0.01,seed=2");
  }

  @Test
  void rangeKeepsItsWidthAndADateIsNone() throws IOException {
    assertThat(items("08-10,2024-01").lists().get("")).containsExactly("08", "09", "10", "2024-01");
  }

  @Test
  void lineOfTheInputIsOneItem() throws IOException {
    assertThat(items("-").lists().get("")).containsExactly("a b.wav", "c,d.wav");
  }

  @Test
  void otherBracesStayAndAValueIsNotFilledAgain() throws IOException {
    assertThat(items("x={x}{}").fill("{print {x}} {}", 0)).isEqualTo("{print {x}{}} {x}{}");
  }

  @Test
  void foldersStayInsideAndApart() throws IOException {
    assertThat(items("../x,..,A,a,table.csv,./b").folders())
        .containsExactly("_._x", "_.", "A", "a~4", "table.csv~5", "b");
  }

  @Test
  void endlessRangeIsRefused() {
    assertThatThrownBy(() -> items("1-999999999999")).hasMessageContaining("at most 10000 items");
  }

  @Test
  void progressBarLeavesItsLastState() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    byte[] log = "1%\r50%\r100%\nwindows\r\nlast\r".getBytes(UTF_8);

    SweepResults.keepLastStates(new ByteArrayInputStream(log), out);

    assertThat(out.toString(UTF_8)).isEqualTo("100%\nwindows\r\nlast\r");
  }
}
