package io.grapevine.job;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.file;
import static io.grapevine.testing.JobSamples.files;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;

import io.grapevine.job.data.Blob;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileListTest {
  @Test
  void listSurvivesItsTextWhateverThePlacesAndNames() {
    FileEntry odd =
        new FileEntry(FileEntry.placeOf("a/~\"\n€"), "ü ].txt", "a/b; c=\"d\"", blob(5));
    FileList list = FileList.of(List.of(odd, file("/1", blob(5))));

    list.verify();
    assertThat(list.size()).isEqualTo(10);
    assertThat(list)
        .extracting(FileEntry::place, FileEntry::name, FileEntry::mediaType)
        .containsExactly(
            tuple("/a~1~0\"\n€", "ü ].txt", "a/b; c=\"d\""), tuple("/1", "a.bin", Content.BINARY));
  }

  /** Each list claims one byte, and # stands for a digest. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "\n",
        "null",
        "[",
        "['/0','a','b',1]",
        "['/0',null,'b',1,#]",
        "['/0','a','b',1,'../secret']",
        "['0','a','b',1,#]",
        "['/0','a','b',2,#]",
        "['/0','a','b','1',#]",
        "['/0','a','b',18446744073709551617,#]",
        "['/0','a','b',2,#]\n['/1','a','b',-1,#]",
        """
        ['/0','a','b',9223372036854775807,#]
        ['/1','a','b',9223372036854775807,#]
        ['/2','a','b',3,#]
        """,
        "['','a','b',1,#]\n['/1','a','b',0,#]",
        "['/0','a','b',1,#]\n['','a','b',0,#]",
        "[ '','a','b',1,#]"
      })
  void hostileListIsRefused(String text) {
    assertThatIllegalArgumentException().isThrownBy(list(text, 1)::verify);
  }

  @Test
  void listLimitsItsLinesAndTheirLength() {
    String line = "['/0','a','b',0,#]\n";
    list(line, 0).verify();
    assertThatIllegalArgumentException()
        .isThrownBy(list(" ".repeat(8 << 10) + line, 0)::verify)
        .withMessageContaining("too long");
    assertThatIllegalArgumentException()
        .isThrownBy(list(line.repeat(FileList.MAX_FILES + 1), 0)::verify)
        .withMessageContaining("at most 100000 files");
  }

  @ParameterizedTest
  @CsvSource({
    "../../etc/passwd, passwd",
    "C:\\\\a\\\\b.txt, b.txt",
    "C:b, C_b",
    "a/.., file",
    "., file",
    "a/, file",
    "a\\r\\n\\u0000b, a___b",
    "\\ud800b, _b"
  })
  void nameAndMediaTypeFromAnotherPeerAreMadeSafe(String sent, String safe) {
    assertThat(list("['/0','" + sent + "','a/b\\r\\nX: y',0,#]", 0))
        .extracting(FileEntry::name, FileEntry::mediaType)
        .containsExactly(tuple(safe, Content.BINARY));
  }

  @Test
  void longNameKeepsItsSuffixAndWholeCharacters() {
    assertThat(FileEntry.baseName("😀".repeat(300) + ".jpeg")).isEqualTo("😀".repeat(48) + ".jpeg");
  }

  @Test
  void fingerprintCoversBodyFilesAndNames() {
    Content value = files(blob(1));
    assertThat(
            List.of(
                value,
                files(blob(2)),
                Content.of(Content.JSON, value.body()),
                Content.of(Content.JSON, blob(3), value.files()),
                Content.ofFile("a", Content.BINARY, blob(1)),
                Content.ofFile("b", Content.BINARY, blob(1))))
        .extracting(Content::fingerprint)
        .doesNotHaveDuplicates();
  }

  @Test
  void loneFileCannotPoseAsAListOfChildren() {
    assertThat(ListTypes.isChildren(Content.ofFile("a", ListTypes.CHILDREN, blob(1)).mediaType()))
        .isFalse();
  }

  private static FileList list(String text, long size) {
    String json = text.replace("#", "'" + Blob.EMPTY.digest() + "'").replace('\'', '"');
    return new FileList(content(json).body(), size, Blob.Source.NONE);
  }
}
