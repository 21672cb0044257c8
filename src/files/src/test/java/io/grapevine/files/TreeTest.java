package io.grapevine.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.files.Tree.Change;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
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

  private final Map<Digest, byte[]> stored = new HashMap<>();
  private final List<Digest> reads = new ArrayList<>();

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
  @CsvSource({
    "l,..",
    "l,/etc",
    "a/l,../..",
    "l,self/..",
    "a/l,../self/../x",
    "l,''",
    "l,a/../b",
    "l,./..",
    "a/l,..//../"
  })
  void linkThatCouldLeaveIsRefused(String path, String target) {
    assertThatIllegalArgumentException().isThrownBy(() -> Entry.link(path, target));
  }

  @ParameterizedTest
  @ValueSource(strings = {"./a", "v2/", "a//b", "./../a/.", "..//é/"})
  void linkKeepsItsText(String target) throws IOException {
    Entry link = Entry.link("d/l", target);

    assertThat(Tree.parse(Tree.of(List.of(link)).toBytes()).find("d/l")).contains(link);
    assertThat(link.target()).isEqualTo(target);
  }

  @Test
  void entryBelowALinkIsRefused() {
    List<Entry> entries = List.of(Entry.link("a", "."), Entry.link("a/b", ".."));

    assertThatIllegalArgumentException().isThrownBy(() -> Tree.of(entries));
  }

  @ParameterizedTest
  @CsvSource({"yy,..", "yy,y/", "yy,zz", "yy,AA", "aa/q,../q", "aa/q,q/..", "aa/q,/etc"})
  void forgedDirectoryIsRefused(String text, String forged) throws IOException {
    Tree tree = TREE.plus(Tree.of(List.of(Entry.link("yy", "aa/q"))));
    String root = new String(read(tree.write(this::store).digest()), ISO_8859_1);
    BlobId id = block(root.replace(text, forged).getBytes(ISO_8859_1));

    assertThatIOException()
        .isThrownBy(() -> Tree.read(this::read, id))
        .withMessageStartingWith("The tree is malformed");
  }

  @Test
  void damagedDirectoryIsValidOrRefused() throws IOException {
    byte[] root = read(TREE.write(this::store).digest());
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      byte[] bytes = root.clone();
      bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
      BlobId id = block(Arrays.copyOf(bytes, bytes.length - random.nextInt(2) * (i % 90)));
      try {
        Node.tree(id).children(this::read);
        Tree tree = Tree.read(this::read, id);
        assertThat(Tree.of(tree.entries()).entries()).isEqualTo(tree.entries());
      } catch (IOException refused) {
        assertThat(refused).hasMessageMatching("The tree is malformed.*|missing|.*do not fit.*");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"2,60,at most 250000 entries", "1,20000,nested too deeply"})
  void directoriesThatNameEachOtherWithoutEndAreRefused(int width, int depth, String fault) {
    byte[] directory = {0};
    for (int level = 0; level < depth; level++) {
      BlobId below = block(directory);
      ByteBuffer out = ByteBuffer.allocate(1 + 49 * width).put((byte) 0);
      for (int i = 0; i < width; i++) {
        out.put((byte) 1).putChar((char) 0755).put((byte) 1).put((byte) ('a' + i));
        out.put(below.digest().toBytes()).putLong(0).putInt((int) below.size());
      }
      directory = out.array();
    }
    ByteBuffer root = ByteBuffer.allocate(36 + directory.length).putInt(0x47565402);
    BlobId id = block(root.put(36, directory).array());

    assertThatIOException()
        .isThrownBy(() -> Tree.read(this::read, id))
        .withMessageContaining(fault);
  }

  @Test
  void directoryIsNoTreeThoughItsDigestIsKnown() throws IOException {
    BlobId inner = Node.tree(TREE.write(this::store)).children(this::read).getFirst().block();

    assertThatIOException().isThrownBy(() -> Tree.read(this::read, inner));
  }

  @Test
  void editWritesAndReadsOnlyTheBlocksOnItsPath() throws IOException {
    long time = new Random().nextLong(); // other tests must not have filled the cache
    List<Entry> entries = new ArrayList<>();
    for (int i = 0; i < 5000; i++) {
      entries.add(Entry.file("flat/" + i, CONTENT, time));
      entries.add(Entry.file("deep/" + i % 50 + "/" + i, CONTENT, time));
    }
    Tree before = Tree.read(this::read, Tree.of(entries).write(this::store));
    Set<Digest> old = Set.copyOf(stored.keySet());
    Entry edited = Entry.file("deep/7/7", CONTENT, 1);
    Entry added = Entry.file("flat/0a", CONTENT, 1);
    entries.addAll(List.of(edited, added));
    BlobId id = Tree.of(entries).write(this::store);
    reads.clear();

    Tree after = Tree.read(this::read, id);

    assertThat(stored.keySet()).as("root, deep, 7, list, page").hasSize(old.size() + 5);
    assertThat(reads).hasSizeLessThan(30);
    assertThat(after.count()).isEqualTo(10_053);
    assertThat(Tree.diff(before, after))
        .containsExactly(
            new Change("deep/7/7", before.entry("deep/7/7"), edited),
            new Change("flat/0a", null, added));
  }

  @Test
  void diffNamesEachEntryBelowAFolderThatHasBecomeAFile() {
    Tree after =
        Tree.of(
            List.of(
                Entry.file("aa", CONTENT, 0),
                new Entry("zz", Tree.Type.FILE, 04600, 0, CONTENT, null)));

    assertThat(Tree.diff(TREE, after))
        .extracting(Change::path)
        .containsExactly("aa", "aa/bb", "aa/bb/near", "aa/bb/é\udcff", "aa/up", "zz");
    assertThat(after.find("zz").orElseThrow().mode()).isEqualTo(0600);
  }

  @Test
  void filterAndPlusKeepTheModesOfParents() {
    Tree tree = TREE.plus(Tree.of(List.of(Entry.folder("aa", 0700)))).filter("aa/up"::equals);

    assertThat(tree.entries())
        .containsExactly(Entry.folder("aa", 0700), Entry.link("aa/up", "../zz"));
  }

  @Test
  void subtreeDropsLinksThatLeadOutOfIt() {
    assertThat(TREE.subtree("aa").entries())
        .extracting(Entry::path)
        .containsExactly("bb", "bb/near", "bb/é\udcff");
  }

  private BlobId block(byte[] bytes) {
    return new BlobId(store(bytes), bytes.length);
  }

  private Digest store(byte[] block) {
    stored.put(Digest.of(block), block);
    return Digest.of(block);
  }

  private byte[] read(Digest digest) throws IOException {
    reads.add(digest);
    return Optional.ofNullable(stored.get(digest))
        .orElseThrow(() -> new NoSuchFileException("missing"));
  }
}
