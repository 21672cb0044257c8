package io.grapevine.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.files.Tree.Entry;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TreeTest {
  private static final BlobId CONTENT = new BlobId(Digest.of(new byte[1]), 1);
  private static final Tree TREE =
      Tree.of(
          List.of(
              Entry.file("aa/bb/é\udcff", CONTENT, 7),
              Entry.link("aa/up", "../zz"),
              Entry.link("aa/bb/near", "../up"),
              Entry.file("zz", CONTENT, 0)));

  @Test
  void treeIsReadAsItWasWritten() throws IOException {
    assertThat(Tree.parse(TREE.toBytes()).entries())
        .isEqualTo(TREE.entries())
        .extracting(Entry::path)
        .containsExactly("aa", "aa/bb", "aa/bb/near", "aa/bb/é\udcff", "aa/up", "zz");
    assertThat(TREE.blobs()).containsExactly(CONTENT);
  }

  @Test
  void idCannotBeGuessedFromTheContentButRepeatsForTheSameSteps() {
    Tree same = Tree.of(TREE.entries());

    assertThat(same.toBytes()).isNotEqualTo(TREE.toBytes());
    assertThat(same.under("x").toBytes()).isNotEqualTo(TREE.under("x").toBytes());
    assertThat(TREE.under("x").toBytes()).isEqualTo(TREE.under("x").toBytes());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/a", "a/", "a//b", "..", "a/../b", "./a", "a\0", "\udcc3\udca9"})
  void pathThatIsNotPlainIsRefused(String path) {
    assertThatIllegalArgumentException().isThrownBy(() -> Entry.folder(path));
  }

  @ParameterizedTest
  @CsvSource({"l,..", "l,/etc", "a/l,../..", "l,self/..", "a/l,../self/../x", "l,''"})
  void linkThatCouldLeaveIsRefused(String path, String target) {
    assertThatIllegalArgumentException().isThrownBy(() -> Entry.link(path, target));
  }

  @Test
  void entryBelowALinkIsRefused() {
    List<Entry> entries = List.of(Entry.link("a", "."), Entry.link("a/b", ".."));

    assertThatIllegalArgumentException().isThrownBy(() -> Tree.of(entries));
  }

  @ParameterizedTest
  @CsvSource({"aa/up,aa/..", "aa/up,ab/up", "aa/up,aa/bb", "../zz,../..", "../up,up/.."})
  void forgedTreeIsRefused(String text, String forged) {
    byte[] bytes =
        new String(TREE.toBytes(), ISO_8859_1).replace(text, forged).getBytes(ISO_8859_1);

    assertThatIOException().isThrownBy(() -> Tree.parse(bytes));
  }

  @Test
  void damagedTreeIsValidOrRefused() {
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      byte[] bytes = TREE.toBytes();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      try {
        Tree tree = Tree.parse(Arrays.copyOf(bytes, bytes.length - random.nextInt(2) * (i % 90)));
        assertThat(Tree.of(tree.entries()).entries()).isEqualTo(tree.entries());
      } catch (IOException refused) {
        assertThat(refused).hasMessageStartingWith("The tree is malformed");
      }
    }
  }

  @Test
  void subtreeDropsLinksThatLeadOutOfIt() {
    assertThat(TREE.subtree("aa").entries())
        .extracting(Entry::path)
        .containsExactly("bb", "bb/near", "bb/é\udcff");
  }
}
