package io.grapevine.run.command;

import static io.grapevine.job.BlobId.BLOCK_SIZE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.cli.client.Settings;
import io.grapevine.files.Blobs;
import io.grapevine.files.TransferProgress;
import io.grapevine.files.Tree;
import io.grapevine.job.AttemptId;
import io.grapevine.job.BlobId;
import io.grapevine.job.Digest;
import io.grapevine.job.Job;
import io.grapevine.rest.RestTest;
import io.grapevine.run.api.RunSlice;
import io.grapevine.run.folder.ChangeWatch;
import io.grapevine.run.folder.Folder;
import io.grapevine.run.folder.SharedFiles;
import io.grapevine.run.folder.Snapshot;
import io.grapevine.run.folder.WorkingCopy;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.FakeFiles;
import io.grapevine.testing.JobStories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/** The clients for files and streams against the real controllers. */
@Import(RunSlice.class)
class FileClientTest extends RestTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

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

  @Test
  void streamsGoOnAfterALostConnectionAndBeginAgainAtAnotherWorker() throws Exception {
    Job job = service.given("run", "{}", Map.of());
    AttemptId first = new AttemptId(job.id(), 1);
    AttemptId second = new AttemptId(job.id(), 2);
    ConsoleClient console = new ConsoleClient(peer(), job.id().toString());
    ByteArrayOutputStream seen = new ByteArrayOutputStream();

    ConsoleClient.Output output = console.output("stdout", seen);
    ConsoleClient.Input input = console.input(new ByteArrayInputStream("in".getBytes(UTF_8)));
    List<FutureTask<Void>> copies = List.of(repeat(() -> output.copy(true)), repeat(input::copy));

    files.outputs.put(first, "a");
    JobStories.start(service, job);
    await().atMost(PATIENCE).until(() -> seen.size() == 1 && "in.".equals(files.inputs.get(first)));
    files.outputs.remove(first);
    files.outputs.put(first, "ab");
    await().atMost(PATIENCE).until(() -> seen.size() == 2);
    files.outputs.put(second, "A");
    JobStories.failOver(service, job);
    await()
        .atMost(PATIENCE)
        .until(() -> seen.size() == 3 && "in.".equals(files.inputs.get(second)));
    files.outputs.remove(second);
    String result = "{\"outputs\":\"%s\"}".formatted(remoteOutputs("ABC"));
    JobStories.deliver(service, job, 2, "application/json", result);

    for (FutureTask<Void> copy : copies) {
      copy.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }
    assertThat(seen.toString(UTF_8)).isEqualTo("abABC");

    assertThat(get("/api/v1/jobs/" + job.id() + "/stdout?offset=1").body()).isEqualTo("BC");
    assertThat(get("/api/v1/jobs/" + job.id() + "/stderr").body()).isEmpty();
  }

  @Test
  void outputWithoutFollowingIsWhatThereIsSoFar() throws Exception {
    Job job = service.given("run", "{}", Map.of());
    String path = "/api/v1/jobs/" + job.id() + "/stdout?offset=3";
    assertThat(header(get(path), "Grapevine-Attempt")).isEqualTo("0");

    files.outputs.put(new AttemptId(job.id(), 1), "so far");
    JobStories.start(service, job);

    assertThat(get(path).body()).isEqualTo("far");
    assertThat(get(path + "&attempt=7").body()).isEqualTo("so far");
  }

  private interface Copy {
    void run() throws IOException;
  }

  private static FutureTask<Void> repeat(Copy copy) {
    FutureTask<Void> task =
        new FutureTask<>(
            () -> {
              while (true) {
                try {
                  copy.run();
                  return null;
                } catch (PeerException lost) {
                  if (!lost.isTemporary()) {
                    throw lost;
                  }
                }
              }
            });
    Thread.ofPlatform().daemon().start(task);
    return task;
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
