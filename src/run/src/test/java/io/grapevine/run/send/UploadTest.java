package io.grapevine.run.send;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.folder.FolderTrees;
import io.grapevine.run.git.Shell;
import io.grapevine.run.request.Items;
import io.grapevine.run.result.Remark;
import io.grapevine.run.result.Remarks;
import io.grapevine.run.result.RunChanges;
import io.grapevine.run.store.Run;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the runs of one project store for their machines, and what they say of it. */
class UploadTest implements Upload.Observer {
  private final FakeRuns peer;
  private final Shell shell;

  UploadTest(@TempDir Path home) throws IOException {
    peer = new FakeRuns(home);
    shell = Shell.withGitConfig(home);
    peer.user.environment.putAll(shell.environment());
  }

  @AfterEach
  void closePeer() throws IOException {
    peer.close();
  }

  @Test
  void gitOnThePathOfTheClientDoesNotRun(@TempDir Path bin) throws Exception {
    sh("touch .npmrc; git init -q; git add .; git commit -qm one");
    shell.run(bin, "printf '#!/bin/sh\\n: >%s/ran' \"$PWD\" >git; chmod +x git");
    peer.user.environment.put("PATH", bin.toString());

    assertThat(firstLine()).isEqualTo("sent 1 file, 0 B");
    assertThat(bin.resolve("ran")).doesNotExist();
  }

  @Test
  void firstLineCountsOnlyFilesWithNewContent() throws Exception {
    sh("echo x >a; echo y >b; git init -q; git add .; git commit -qm one");
    assertThat(firstLine()).isEqualTo("sent 2 files, 4 B");
    assertThat(firstLine()).isEqualTo("no new changes here");

    sh("echo more >>a; touch b");

    assertThat(firstLine()).isEqualTo("sent 1 file, 7 B");
  }

  @Test
  void firstLineCountsAReturnedFileOnlyAfterAnEdit(@TempDir Path there) throws Exception {
    shell.run(there, "echo x >a.o; echo x >b.o");
    Tree outputs = FolderTrees.of(there, peer.jobs.store()).under("files");
    Run run = peer.create("run", "make");
    ProjectFiles files = ProjectFiles.of(peer.cache, run);
    RunChanges changes = new RunChanges("result", outputs, peer.jobs.store(), 0, 0);
    files.merge(run).merge(Tree.EMPTY, 0, 1, changes, files.rules(Tree.EMPTY, List.of()));

    sh("echo more >>b.o");

    assertThat(firstLine()).isEqualTo("sent 1 file, 7 B");
  }

  @Test
  void eachItemGetsTheWholeTree() throws Exception {
    sh("touch a b");

    Upload upload = sweep("a,b");

    assertThat(paths(upload.commonMembers().get("files"))).containsExactly("a", "b");
    assertThat(upload.ownFiles(0)).isEmpty();
  }

  @Test
  void splitGivesAnItemOnlyItsOwnOfTheFilesThatItemsName() throws Exception {
    sh("mkdir in d; touch in/a b d/x other");

    Upload upload = sweep("./in/a,b,d,absent", "--split");

    assertThat(paths(upload.commonMembers().get("files")))
        .containsExactly("d", "d/x", "in", "other");
    assertThat(paths(upload.ownFiles(0).orElseThrow())).containsExactly("in", "in/a");
    assertThat(paths(upload.ownFiles(1).orElseThrow())).containsExactly("b");
    assertThat(upload.ownFiles(2)).isEmpty();
    assertThat(upload.ownFiles(3)).isEmpty();
  }

  @Test
  void payloadNamesTheCachesThatExistHereButNoSecret() throws Exception {
    sh("mkdir node_modules; touch node_modules/x a.log .env; echo '*.log' >.grapevineignore");

    assertThat(paths(sweep("1,2").commonMembers().get("localCaches")))
        .containsExactly("a.log", "node_modules");
  }

  @Test
  void worktreeInsideTheProjectIsNamedOnce() throws Exception {
    sh("git init -q; git commit -qm one --allow-empty; git worktree add -q inner");
    ProjectFiles files = ProjectFiles.of(peer.cache, peer.create("run", "true"));
    RunSources sources = files.scan();

    assertThat(files.git(sources).describeNews()).contains("not know the repository of inner");
    files.noteSent(sources);
    assertThat(files.git(files.scan()).describeNews()).isEmpty();
  }

  @Test
  void storedFormOfAFilteredFileIsTakenOutOfAResult(@TempDir Path there) throws Exception {
    sh(
        """
        git init -q; git config filter.rot.clean 'tr a-z n-za-m'; echo '*.enc filter=rot' >.gitattributes
        echo one >stored.enc; echo two >edited.enc; echo three >plain
        git add .; git commit -qm one; echo edit >plain
        """);
    Run run = peer.create("run", "git", "checkout", ".");
    ProjectFiles files = ProjectFiles.of(peer.cache, run);
    Tree sent = upload(files).addProject(files.git(files.scan()), run, Optional.empty());
    shell.run(there, "echo bar >stored.enc; echo new >edited.enc; echo three >plain");
    Tree outputs = FolderTrees.of(there, peer.jobs.store()).under("files");
    Remarks remarks = new Remarks();

    Tree rest = files.withoutStoredForms(sent, outputs, peer.jobs.store(), remarks);

    assertThat(rest.subtree("files").entries())
        .extracting(Tree.Entry::path)
        .containsExactly("edited.enc", "plain");
    assertThat(remarks.byKind()).isEqualTo(Map.of(Remark.STORED_FORM, Set.of("stored.enc")));
  }

  private void sh(String script) throws Exception {
    shell.run(peer.folder(), script);
  }

  private Upload upload(ProjectFiles files) {
    return new Upload(files, peer.jobs.store(), "run 1 sends", this);
  }

  private String firstLine() throws IOException {
    ProjectFiles files = ProjectFiles.of(peer.cache, peer.create("run", "true"));
    RunSources sources = files.scan();
    Upload upload = upload(files);
    upload.addProject(files.git(sources));
    return sources.describeSent(upload.changed());
  }

  private Upload sweep(String each, String... options) throws IOException {
    List<String> words = new ArrayList<>(List.of("run", "--each", each, "--", "wc", "{}"));
    words.addAll(1, List.of(options));
    Items items = Items.parse(List.of(each), InputStream.nullInputStream(), '\n');
    Run run = peer.create(words, items, List.of(), Map.of());
    ProjectFiles files = ProjectFiles.of(peer.cache, run);
    Upload upload = upload(files);
    var _ = upload.addProject(files.git(files.scan()), run, Optional.empty());
    return upload;
  }

  private List<String> paths(@Nullable Object id) throws IOException {
    Tree tree = Tree.read(peer.jobs.store(), BlobId.parse(String.valueOf(id)));
    return tree.entries().stream().map(Tree.Entry::path).toList();
  }

  @Override
  public void say(String line) {}

  @Override
  public void show(String bar) {}

  @Override
  public boolean isCancelled() {
    return false;
  }
}
