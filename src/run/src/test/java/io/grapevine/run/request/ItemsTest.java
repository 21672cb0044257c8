package io.grapevine.run.request;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ItemsTest {
  private static Items items(String... options) throws IOException {
    return Items.parse(
        List.of(options), new ByteArrayInputStream("a b.wav\n\nc,d.wav\n".getBytes(UTF_8)), '\n');
  }

  private static List<String> read(byte[] input, char separator) throws IOException {
    Items items = Items.parse(List.of("-"), new ByteArrayInputStream(input), separator);
    return items.lists().getOrDefault("", List.of());
  }

  @Test
  void listsAreMultipliedAndTheLastChangesFastest() throws IOException {
    Items items = items("rate=0.1,0.01", "seed=1-500");

    assertThat(items.count()).isEqualTo(1000);
    assertThat(items.item(501).values()).containsExactly("0.01", "2");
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
  void emptyValueIsAnItemAndANameMayHaveDots() throws IOException {
    assertThat(items("model.flag=,--fast").lists().get("model.flag")).containsExactly("", "--fast");
    assertThat(items(",x").folders()).containsExactly("_", "x");
  }

  @Test
  void inputMayHaveAByteOrderMark() throws IOException {
    assertThat(read("\uFEFFa\r\nß\r\n".getBytes(UTF_8), '\n')).containsExactly("a", "ß");
  }

  @Test
  void inputWithNulNeedsItsOption() throws IOException {
    byte[] input = "a\nb\0c\0".getBytes(UTF_8);

    assertThat(read(input, '\0')).containsExactly("a\nb", "c");
    assertThatThrownBy(() -> read(input, '\n')).hasMessageContaining("Add -0");
  }

  @Test
  void foldersStayInsideAndApart() throws IOException {
    assertThat(items("../x,..,A,a,table.csv,./b,logs").folders())
        .containsExactly("_._x", "_.", "A", "a~4", "table.csv~5", "b", "logs~7");
  }

  @Test
  void endlessRangeIsRefused() {
    assertThatThrownBy(() -> items("1-999999999999")).hasMessageContaining("at most 100000 items");
  }
}
