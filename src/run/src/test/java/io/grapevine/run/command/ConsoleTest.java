package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.Settings;
import io.grapevine.cli.client.Terminal;
import io.grapevine.files.Blobs;
import io.grapevine.files.Tree;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.data.BlobId;
import io.grapevine.rest.RestTest;
import io.grapevine.run.api.RunSlice;
import io.grapevine.run.console.FakePipe;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.lifecycle.Runs;
import io.grapevine.run.socket.CommandServer;
import io.grapevine.testing.FakeChannels;
import io.grapevine.testing.FakeFiles;
import io.grapevine.testing.JobStories;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

/**
 * The console from the command's socket, and from the real controllers, to the worker's handlers.
 */
@Import(RunSlice.class)
@Timeout(180)
@Tag("slow")
class ConsoleTest extends RestTest {
  @Autowired private FakeFiles files;
  @Autowired private FakeChannels channels;
  @Autowired private Runs runs;
  @TempDir private Path top;

  private final ByteArrayOutputStream seen = new ByteArrayOutputStream();
  private final List<Worker> workers = new ArrayList<>();
  private Job job;
  private CommandServer server;

  @BeforeEach
  void submit() throws IOException {
    job = service.given("run", "{}", Map.of());
    server = new CommandServer(top.resolve("data"), new Dispatcher(runs, false));
  }

  @AfterEach
  void stopWorkers() throws IOException {
    server.close();
    workers.forEach(Worker::stop);
  }

  @Test
  void streamsContinueAfterALostConnectionAndBeginAgainAtAnotherWorker() throws Exception {
    Pipe keys = Pipe.open();
    FutureTask<Integer> command = start(keys);
    Worker first = new Worker(1);
    first.print("stdout", "a");
    keys.sink().write(UTF_8.encode("in"));
    JobStories.start(service, job);
    awaitText(() -> output() + " " + first.pipe.text(), "a in");

    channels.disconnect(first.attempt);
    first.print("stderr", "b");
    keys.sink().write(UTF_8.encode("put"));
    keys.sink().close();
    awaitText(() -> output() + " " + first.pipe.text(), "ab input.");

    // The first worker stays silent, and does not end its channels.
    Worker second = new Worker(2);
    second.print("stdout", "A");
    JobStories.failOver(service, job);
    awaitText(() -> output() + " " + second.pipe.text(), "abA input.");

    second.stop();
    deliver(2, "ACD", "B", 1, 1);
    assertThat(command.get()).as(seen.toString(UTF_8)).isZero();
    assertThat(output()).isEqualTo("abABCD");
    assertThat(get(path("/stdout?offset=1")).body()).isEqualTo("CD");
    assertThat(get(path("/stderr")).body()).isEqualTo("B");
  }

  @Test
  void inputThatWasNotKeptFailsWhenTheCommandStartsAgain() throws Exception {
    Pipe keys = Pipe.open();
    FutureTask<Integer> command = start(keys);
    var _ = new Worker(1);
    JobStories.start(service, job);
    // The rest is more than the window, so the sender has read confirmations above the limit.
    keys.sink().write(ByteBuffer.allocate(InputSender.KEPT_MAX + (8 << 20)));

    Worker second = new Worker(2);
    JobStories.failOver(service, job);

    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () -> assertThat(seen.toString(UTF_8)).contains("too large to be sent twice"));
    // The fake service only notes the cancellation, and the run needs an end.
    second.stop();
    deliver(2, "", "");
    assertThat(command.get()).isNotZero();
    assertThat(second.pipe.text()).isEmpty();
  }

  @Test
  void outputWithoutFollowingIsWhatThereIsSoFar() throws Exception {
    String path = path("/stdout?offset=3");
    assertThat(header(get(path), "Grapevine-Attempt")).isEqualTo("0");

    new Worker(1).print("stdout", "so far");
    JobStories.start(service, job);

    assertThat(get(path).body()).isEqualTo("far");
    assertThat(get(path + "&attempt=7").body()).isEqualTo("so far");
  }

  @Test
  void postedInputArrivesOnceAndWithoutGaps() throws Exception {
    Worker worker = new Worker(1);
    JobStories.start(service, job);

    postInput("?offset=0", "abc");
    postInput("?offset=0", "abc");
    assertThatThrownBy(() -> postInput("?offset=9", "x")).hasMessageContaining("only 3 bytes");
    postInput("?offset=1", "bcde");
    postInput("?end=true", "f");

    assertThat(worker.pipe.text()).isEqualTo("abcdef.");
  }

  private void postInput(String query, String text) throws IOException {
    var settings = new Settings(List.of(), Map.of(PeerClient.URL, "http://localhost:" + port));
    Map<String, String> type = Map.of("Content-Type", "application/octet-stream");
    new PeerClient(settings)
        .open("POST", path("/stdin" + query), type, out -> out.write(text.getBytes(UTF_8)))
        .close();
  }

  private String path(String rest) {
    return "/api/v1/jobs/" + job.id() + rest;
  }

  private static void awaitText(Supplier<String> text, String expected) {
    await().atMost(Duration.ofMinutes(1)).until(text::get, expected::equals);
  }

  /** Starts a run with this stdin, and waits for its job. */
  private FutureTask<Integer> start(Pipe keys) throws IOException {
    PrintStream out = new PrintStream(seen, true, UTF_8);
    Map<String, String> user =
        Map.of(
            "HOME",
            top.toString(),
            "GRAPEVINE_ACCESS_KEYFILE",
            top.resolve("data/access.key").toString());
    Path project = Files.createDirectory(top.resolve("project"));
    Terminal terminal =
        new Terminal(user, project, Channels.newInputStream(keys.source()), out, out, false);
    FutureTask<Integer> command =
        new FutureTask<>(() -> new CommandLine(terminal).run("run", "cat"));
    JobId earlier = job.id();
    Thread.ofPlatform().daemon().start(command);
    JobId id =
        await()
            .atMost(Duration.ofMinutes(1))
            .until(
                () -> service.open().stream().filter(it -> !it.equals(earlier)).findAny(),
                Optional::isPresent)
            .orElseThrow();
    job = service.find(id).orElseThrow();
    return command;
  }

  /** What the client has printed, without the lines of Grapevine. */
  private String output() {
    return seen.toString(UTF_8).replaceAll("grapevine: .*\\R", "");
  }

  private void deliver(int attempt, String stdout, String stderr, long... turns)
      throws IOException {
    ByteBuffer order = ByteBuffer.allocate(turns.length * Long.BYTES);
    order.asLongBuffer().put(turns);
    List<Tree.Entry> entries =
        List.of(
            entry("stdout", stdout.getBytes(UTF_8)),
            entry("stderr", stderr.getBytes(UTF_8)),
            entry("order", order.array()));
    BlobId outputs = Tree.of(entries).write(files.remote);
    String result = "{\"exitCode\":0,\"outputs\":\"%s\"}".formatted(outputs);
    JobStories.deliver(service, job, attempt, "application/json", result);
  }

  private Tree.Entry entry(String name, byte[] content) throws IOException {
    return Tree.Entry.file(name, Blobs.write(files.remote, new ByteArrayInputStream(content)), 0);
  }

  /** The console of one attempt. */
  private final class Worker {
    final FakePipe pipe = new FakePipe();
    final AttemptId attempt;
    private final Path folder;
    private final OutputLog output;
    private final RunInput input;

    Worker(int number) throws IOException {
      attempt = new AttemptId(job.id(), number);
      folder = Files.createDirectory(top.resolve("attempt-" + number));
      Files.createFile(folder.resolve("stdout"));
      Files.createFile(folder.resolve("stderr"));
      output = new OutputLog(folder);
      output.open();
      input = new RunInput(folder, 0);
      input.rewind();
      input.start(pipe);
      channels.handlers.put(
          attempt, channel -> (channel.kind().equals("input") ? input : output).serve(channel));
      workers.add(this);
    }

    void print(String name, String text) throws IOException {
      Files.writeString(folder.resolve(name), text, APPEND);
    }

    void stop() {
      input.close();
      output.close();
    }
  }
}
