package io.grapevine.run.merge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Blobs;
import io.grapevine.files.Blocks;
import io.grapevine.files.Tree;
import io.grapevine.files.Tree.Entry;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.run.folder.FolderIndex;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.merge.FolderMerge.Outcome;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.rules.FileRules;
import java.io.ByteArrayInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A project on a disk of Windows, with results that only Unix could have. */
@EnabledOnOs(OS.WINDOWS)
class WindowsFolderTest {
  private final Map<Digest, byte[]> stored = new ConcurrentHashMap<>();
  private final Path top;
  private final Path root;

  WindowsFolderTest(@TempDir Path top) throws IOException {
    this.top = top.toRealPath();
    root = Files.createDirectory(this.top.resolve("project"));
  }

  @Test
  void hostileNamesStayInsideAndHoldNothingBack() throws IOException {
    Files.writeString(root.resolve("mine"), "mine");
    List<Entry> result = new ArrayList<>(List.of(Entry.link("link", "ok")));
    for (String name : List.of("..\\up", "C:drive", "mine:stream", "mine.", "NUL", "ok", "OK")) {
      result.add(file(name, name));
    }
    result.addAll(List.of(file("GIT~1/config", ""), file("a\\.git\\config", "")));

    Outcome outcome = merge(send(), result);

    assertThat(outcome.failures()).isEmpty();
    assertThat(outcome.refused()).containsExactly("GIT~1", "a\\.git\\config");
    assertThat(root.toFile().list())
        .containsExactlyInAnyOrder(
            ".._up.run-7",
            "C_drive.run-7",
            "mine_stream.run-7",
            "mine_.run-7",
            "NUL_.run-7",
            "OK",
            "ok.run-7",
            "link.run-7",
            "mine");
    assertThat(root.resolve("link.run-7")).hasContent("ok");
    assertThat(top.toFile().list()).containsExactlyInAnyOrder("project", "index", "undo");
    assertThat(merger().undo().conflicts()).isEmpty();
    assertThat(root.toFile().list()).containsExactly("mine");
    assertThat(root.resolve("mine")).hasContent("mine");
  }

  @Test
  void openFileHoldsBackOnlyItselfAndComesOnceItIsClosed() throws IOException {
    Path table = Files.writeString(root.resolve("table.csv"), "old");
    Tree sent = send();
    List<Entry> result = List.of(file("table.csv", "new"), file("z", "other"));

    // Unlike a channel, this stream lets no other program replace the file.
    try (var _ = new FileInputStream(table.toFile())) {
      assertThat(merge(sent, result).failures()).containsOnlyKeys("table.csv");
    }

    assertThat(root.resolve("z")).hasContent("other");
    assertThat(merge(sent, result).failures()).isEmpty();
    assertThat(table).hasContent("new");
  }

  @Test
  void scriptsAndProgramsAreExecutableAlsoWhenTheIndexKnowsThem() throws IOException {
    Map<String, String> files =
        Map.of("go", "#!/bin/sh\n", "a.out", "\177ELF", "text", "#", "empty", "");
    for (Map.Entry<String, String> file : files.entrySet()) {
      Path written = Files.writeString(root.resolve(file.getKey()), file.getValue());
      Files.setLastModifiedTime(written, FileTime.fromMillis(1_700_000_000_000L));
    }

    Tree first = send();

    assertThat(first.entries())
        .filteredOn(Entry::isExecutable)
        .extracting(Entry::path)
        .containsExactlyInAnyOrder("go", "a.out");
    assertThat(send().id()).isEqualTo(first.id());
  }

  @Test
  void folderWithAReadOnlyFileIsDeleted() throws IOException {
    Path pack = Files.createFile(Files.createDirectory(root.resolve("objects")).resolve("pack"));
    Files.setAttribute(pack, "dos:readonly", true);

    Folders.delete(root);

    assertThat(root).doesNotExist();
  }

  private Tree send() throws IOException {
    return FolderTrees.of(root, new FolderIndex(top.resolve("index")), Digest::of);
  }

  private FolderMerge merger() throws IOException {
    return new FolderMerge(
        root, new FolderIndex(top.resolve("index")), "run-7", top.resolve("undo"));
  }

  private Outcome merge(Tree sent, List<Entry> result) throws IOException {
    Blocks blocks = digest -> Objects.requireNonNull(stored.get(digest));
    RunChanges changes = new RunChanges("result", Tree.of(result).under("files"), blocks, 0, 0);
    FileRules rules = FileRules.atRequester(root, sent, List.of(), List.of());
    return merger().merge(sent, 0, 1, changes, rules);
  }

  private Entry file(String path, String text) throws IOException {
    Blocks.Sink sink =
        block -> {
          stored.put(Digest.of(block), block.clone());
          return Digest.of(block);
        };
    BlobId content = Blobs.write(sink, new ByteArrayInputStream(text.getBytes(UTF_8)));
    return Entry.file(path, content, 1_700_000_000_000_000_000L);
  }
}
