package io.grapevine.run.command;

import static io.grapevine.job.data.BlobId.BLOCK_SIZE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Settings;
import io.grapevine.files.Blobs;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.rest.RestTest;
import io.grapevine.run.api.RunSlice;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.SharedFiles;
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.folder.WorkingCopy;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.FakeFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** The client for files against the real controllers. */
@Import(RunSlice.class)
class FileClientTest extends RestTest {

  @Autowired private FakeFiles files;
  private final AtomicLong sent = new AtomicLong();
  @TempDir private Path top;

  @Test
  void uploadSendsOnlyWhatIsMissingAndComesBackTheSame() throws IOException {
    byte[] large = new byte[BLOCK_SIZE + 100];
    new Random(1).nextBytes(large);
    Path here = Files.createDirectory(top.resolve("here"));
    Files.write(here.resolve("large"), large);
    Files.writeString(here.resolve("a"), "first");
    Files.writeString(here.resolve("empty"), "");
    FileClient client = new FileClient(peer());
    upload(here);
    assertThat(sent).hasValueGreaterThan(BLOCK_SIZE);
    large[BLOCK_SIZE]++;
    Files.write(here.resolve("large"), large);

    BlobId second = upload(here);

    assertThat(sent).hasValueBetween(100L, 1L << 20);
    assertThat(files.store().hasTree(second)).isTrue();
    Tree tree = client.tree(second);
    new WorkingCopy(
            top.resolve("back"),
            top.resolve("back.index"),
            new SharedFiles(top.resolve("shared")),
            ChangeWatch.Source.NONE)
        .sync(WorkingCopy.Inputs.of(tree, client.blocks(tree)), false, _ -> {});
    assertThat(Files.mismatch(top.resolve("back/large"), here.resolve("large"))).isEqualTo(-1);
    assertThat(top.resolve("back/a")).hasContent("first");
  }

  @Test
  void uploadReadsAnUnchangedFileOnlyIfThePeerLacksIt() throws IOException {
    Path file = Files.createDirectories(top.resolve("a/b")).resolve("c");
    Files.writeString(file, UUID.randomUUID().toString());
    Folder folder = new Folder(top, null);
    Snapshot snapshot = folder.snapshot(folder.list(_ -> false), Digest::of, TransferProgress.NONE);
    List<Tree> trees = List.of(snapshot.tree());
    Upload again = new Upload(peer());

    new Upload(peer())
        .finish(trees, (lost, sink) -> snapshot.readAgain(lost, sink, TransferProgress.NONE));
    again.finish(trees, (lost, _) -> fail("The peer has " + lost));

    assertThat(files.store().hasTree(snapshot.tree().id())).isTrue();
    assertThat(again.sentBytes()).isZero();
  }

  @Test
  void treeOfAnotherPeerIsReadAfterItWasFetched() throws IOException {
    BlobId id = remoteOutputs("elsewhere");
    FileClient client = new FileClient(peer());
    assertThatThrownBy(() -> client.tree(id)).hasMessageContaining("does not have these files");

    client.fetch(id, List.of(Peers.numbered(1).toString()), TransferProgress.NONE);

    assertThat(client.tree(id).find("stdout")).isPresent();
  }

  private BlobId remoteOutputs(String stdout) throws IOException {
    BlobId blob = Blobs.write(files.remote, new ByteArrayInputStream(stdout.getBytes(UTF_8)));
    return Tree.of(List.of(Tree.Entry.file("stdout", blob, 0))).write(files.remote);
  }

  private BlobId upload(Path root) throws IOException {
    Folder folder = new Folder(root, null);
    Upload upload = new Upload(peer());
    Snapshot snapshot = folder.snapshot(folder.list(_ -> false), upload, TransferProgress.NONE);
    List<BlobId> ids =
        upload.finish(
            List.of(snapshot.tree()),
            (lost, sink) -> snapshot.readAgain(lost, sink, TransferProgress.NONE));
    sent.set(upload.sentBytes());
    return ids.getFirst();
  }

  private PeerClient peer() {
    return new PeerClient(
        new Settings(List.of(), Map.of(PeerClient.URL, "http://localhost:" + port)));
  }
}
