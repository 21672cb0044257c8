package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.grapevine.coordination.Consoles;
import io.grapevine.coordination.Consoles.Input;
import io.grapevine.coordination.Consoles.Intake;
import io.grapevine.job.AttemptId;
import io.grapevine.job.ReservationId;
import io.grapevine.libp2p.host.Host;
import io.grapevine.network.ConsoleStreams;
import io.grapevine.network.Networks;
import io.grapevine.testing.Runners;
import io.grapevine.work.Console;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkResult;
import io.grapevine.worker.Assignment;
import io.grapevine.worker.WorkerEffect.StartRun;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunConsoleTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private final ByteArrayOutputStream stdin = new ByteArrayOutputStream();
  private final CountDownLatch ended = new CountDownLatch(1);
  private final byte[] buffer = new byte[Consoles.PIECE_MAX];
  private Console console;

  @BeforeEach
  void createFiles(@TempDir Path folder) throws IOException {
    console =
        new Console(
            Files.writeString(folder.resolve("out"), "0123"),
            Files.writeString(folder.resolve("err"), "error"),
            stdin);
  }

  @Test
  @Tag("slow")
  void streamsOfARunReachItsRequesterAndNoOtherPeer() throws Exception {
    TestHandler handler =
        TestHandler.of(
            job -> {
              job.attach(console);
              ended.await();
              return WorkResult.of("text/plain", new byte[0]);
            });
    AttemptId attempt = Runs.assignment(1).attempt();
    try (Host worker = Networks.host();
        Host requester = Networks.host();
        Host stranger = Networks.host();
        HandlerRunner runner =
            Runners.of(new HandlerCatalog(List.of(handler)), Map.of(TestHandler.TYPE, 1))) {
      var _ = new ConsoleStreams(worker, runner);
      Consoles own = new ConsoleStreams(requester, runner);
      Consoles other = new ConsoleStreams(stranger, runner);
      requester.connect(worker.peerId(), worker.addresses(), LONG);
      stranger.connect(worker.peerId(), worker.addresses(), LONG);
      Assignment assignment = new Assignment(requester.peerId(), attempt, ReservationId.NONE);
      runner.start(
          new StartRun(assignment, TestHandler.TYPE, Runs.json("{}"), LONG, null), new Runs());

      Consoles.Output output = own.read(worker.peerId(), attempt, false, 1, true);
      assertThat(next(output)).isEqualTo("123");
      assertThat(next(own.read(worker.peerId(), attempt, true, 0, false))).isEqualTo("error");
      assertThatIOException()
          .isThrownBy(() -> next(other.read(worker.peerId(), attempt, false, 0, true)));
      assertThat(other.write(worker.peerId(), attempt, input(0, "rm"))).isEqualTo(Intake.LATER);
      while (own.write(worker.peerId(), attempt, input(0, "ls")) == Intake.LATER) {
        Thread.onSpinWait();
      }
      assertThat(stdin.toString(UTF_8)).isEqualTo("ls");

      Files.writeString(console.stdout(), "last", APPEND);
      Files.delete(console.stdout());
      ended.countDown();
      assertThat(next(output)).isEqualTo("last");
      assertThat(next(output)).isEqualTo("the end");
    }
  }

  @Test
  void inputArrivesOnceAndWithoutGapsAlsoAfterARestart() throws IOException {
    RunConsole before = attached();
    assertThat(write(before, 0, "abc")).isEqualTo(Intake.ACCEPTED);
    assertThat(write(before, 0, "abc")).isEqualTo(Intake.ACCEPTED);

    RunConsole after = attached();

    assertThat(write(after, 9, "x")).isEqualTo(Intake.CLOSED);
    assertThat(write(after, 1, "bcde")).isEqualTo(Intake.ACCEPTED);
    assertThat(stdin.toString(UTF_8)).isEqualTo("abcde");
  }

  @Test
  void inputGoesOnWhileTheDiskTakesNoFile() throws IOException {
    Path nowhere = console.stdout().resolve("no-folder");
    console = new Console(nowhere, nowhere, stdin);
    RunConsole run = attached();

    assertThat(write(run, 0, "abc")).isEqualTo(Intake.ACCEPTED);
    assertThat(write(run, 3, "de")).isEqualTo(Intake.ACCEPTED);
    assertThat(stdin.toString(UTF_8)).isEqualTo("abcde");
  }

  @Test
  void outputIsNotDiscardedBeforeAFollowerHasItAndNeverSentAsZeros() throws IOException {
    long kept = Console.KEPT_BYTES;
    try (var file = new RandomAccessFile(console.stdout().toFile(), "rw")) {
      file.setLength(kept + 100);
    }
    RunConsole run = attached();

    try (var _ = run.read(false, kept + 10, true)) {
      assertThat(run.discard(console.stdout(), kept + 50)).isEqualTo(kept + 10);
    }

    assertThat(run.discard(console.stdout(), kept + 50)).isEqualTo(kept + 50);
    try (Consoles.Output late = run.read(false, kept - 5, true)) {
      assertThat(late.read(buffer)).isEqualTo(5);
      assertThatIOException().isThrownBy(() -> late.read(buffer));
    }
  }

  private RunConsole attached() {
    RunConsole run = new RunConsole(ended);
    run.attach(console);
    return run;
  }

  private static Intake write(RunConsole run, long offset, String text) throws IOException {
    Intake intake = run.write(input(offset, text));
    return intake == Intake.LATER ? write(run, offset, text) : intake;
  }

  private static Input input(long offset, String text) {
    return new Input(offset, text.getBytes(UTF_8), false);
  }

  private String next(Consoles.Output output) throws IOException {
    int count = output.read(buffer);
    return count < 0 ? "the end" : count == 0 ? next(output) : new String(buffer, 0, count, UTF_8);
  }
}
