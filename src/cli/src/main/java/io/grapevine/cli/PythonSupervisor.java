package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.data.DurationText;
import io.grapevine.os.TaskEnvironment;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.PythonTasks;
import io.grapevine.work.RunningCode;
import java.io.Closeable;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ExitCode;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Starts the Python process that serves the tasks of the given modules as HTTP endpoints. The two
 * processes exit together: Python exits when its stdin closes, which happens even after a {@code
 * kill -9}, and this process exits when Python does.
 */
final class PythonSupervisor {
  /**
   * The Python startup code. It moves the project folder to the end of {@code sys.path}, so that
   * the project's modules cannot shadow those that Grapevine imports.
   */
  private static final String START =
      "import os, sys; sys.path.sort(key=lambda it: os.path.abspath(it) == os.getcwd()); from"
          + " grapevine._supervisor import main; main()";

  /** Python kills its slots five seconds after it has stopped them, so it needs less than this. */
  private static final Duration EXIT_LIMIT = Duration.ofSeconds(10);

  /** Python's exit code if the modules have a fault other than a missing dependency. */
  private static final int EXIT_OF_BROKEN_TASKS = 3;

  private static final Duration NOTE_LIMIT = Duration.ofSeconds(1);

  /**
   * The status line that Python prints each time it has imported the modules.
   *
   * @param failure the reason why the import failed, or null. After a failure, the other fields
   *     describe the previously loaded code
   */
  record Endpoints(
      int port,
      String secret,
      List<Task> tasks,
      String version,
      @Nullable String failure,
      @Nullable Step step) {
    String urlOf(Task task) {
      return "http://127.0.0.1:" + port + task.path();
    }

    PythonTasks forPeer() throws IOException {
      Map<String, DeclaredOptions> options = new HashMap<>();
      for (Task task : tasks) {
        options.put(task.name(), task.declared());
      }
      return new PythonTasks(
          tasks.stream().map(this::urlOf).collect(Collectors.toSet()),
          options,
          tasks.stream().collect(Collectors.toMap(Task::name, Task::resultSchema)));
    }
  }

  /**
   * A step in restarting the peer. Work types are fixed at startup, so when the tasks change,
   * Python requests a stop and then a new start.
   */
  enum Step {
    STOP,
    START
  }

  /** Starts the peer for the given tasks, and returns a handle that stops it. */
  @FunctionalInterface
  interface PeerStarter {
    Closeable start(Endpoints tasks) throws IOException;
  }

  /**
   * A Python task. {@code concurrency} is 0 if the task uses the shared slots. {@code path} is the
   * URL path of the slot group in which the task runs.
   */
  record Task(
      String name,
      String path,
      String description,
      String schema,
      @JsonProperty("result_schema") String resultSchema,
      int concurrency,
      JsonNode defaults,
      @JsonProperty("other_options") List<String> otherOptions) {
    DeclaredOptions declared() throws IOException {
      try {
        JobOptionsBuilder options = JobOptions.builder();
        defaults
            .optional("delivery")
            .ifPresent(it -> options.delivery(Delivery.valueOf(it.asString())));
        defaults.optional("maxAttempts").ifPresent(it -> options.maxAttempts(it.asInt()));
        defaults.optional("attemptTimeout").ifPresent(it -> options.attemptTimeout(duration(it)));
        defaults
            .optional("backoff")
            .ifPresent(
                it ->
                    options.backoff(
                        BackoffPolicy.of(
                            duration(it.path("initial")),
                            it.hasNonNull("max") ? duration(it.get("max")) : null)));
        return new DeclaredOptions(options.build(), otherOptions);
      } catch (RuntimeException wrong) {
        throw new IOException(
            "The task %s has an invalid option among %s: %s. Write durations as 30s or 2h."
                .formatted(name, defaults, wrong.getMessage()),
            wrong);
      }
    }

    private static Duration duration(JsonNode text) {
      return DurationText.parse(text.asString());
    }
  }

  private PythonSupervisor() {}

  /**
   * Waits for Python to import the modules, then starts the peer. There is no timeout, because an
   * import may load a large model.
   */
  static void start(Terminal terminal, List<String> arguments, PeerStarter starter)
      throws IOException {
    for (String argument : arguments) {
      if (argument.endsWith(".py") && !Files.isRegularFile(terminal.folder().resolve(argument))) {
        throw new IOException(
            "There is no file %s.".formatted(terminal.folder().resolve(argument)));
      }
    }
    String python = terminal.variable("GRAPEVINE_PYTHON").orElse("python3");
    List<String> words = new ArrayList<>(List.of(python, "-c", START));
    words.addAll(arguments);
    Process process =
        TaskEnvironment.withoutSettings(new ProcessBuilder(words))
            .directory(terminal.folder().toAbsolutePath().toFile())
            .redirectError(Redirect.INHERIT)
            .start();
    HangupSignal.handle(() -> send(process, ""));
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      if (process.onExit().join().exitValue() == EXIT_OF_BROKEN_TASKS) {
        throw new IOException("The tasks did not start. The error above says why.");
      }
      throw new IOException(
          "The tasks did not start with %s. That interpreter needs the package grapevine-client and all of the tasks' dependencies. Set GRAPEVINE_PYTHON to use another interpreter."
              .formatted(python));
    }
    AtomicBoolean isStopping = new AtomicBoolean();
    var _ =
        process
            .onExit()
            .thenRun(
                () -> {
                  if (!isStopping.get()) {
                    exit(terminal, "The Python process has exited, so this worker is stopping.");
                  }
                });
    AtomicReference<Closeable> peer = new AtomicReference<>(starter.start(read(line)));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(peer.get(), process, isStopping)));
    // During a restart, only this thread keeps the process alive.
    Thread.ofPlatform()
        .name("grapevine-reload")
        .daemon(!arguments.contains("--reload"))
        .start(() -> follow(process, peer, starter, terminal));
  }

  private static Endpoints read(String line) {
    Endpoints endpoints = JsonMapper.shared().readValue(line, Endpoints.class);
    RunningCode.report(endpoints.version(), endpoints.failure());
    return endpoints;
  }

  private static void follow(
      Process process, AtomicReference<Closeable> peer, PeerStarter starter, Terminal terminal) {
    try {
      boolean isRunning = true;
      for (String line; (line = process.inputReader(UTF_8).readLine()) != null; ) {
        Endpoints endpoints = read(line);
        if (endpoints.step() == Step.STOP && isRunning) {
          peer.get().close();
          isRunning = false;
          send(process, "restart");
        } else if (endpoints.step() == Step.START) {
          peer.set(starter.start(endpoints));
          isRunning = true;
        }
      }
    } catch (IOException | RuntimeException failed) {
      exit(terminal, "The worker failed to restart: " + failed.getMessage());
    }
  }

  /**
   * Waits for the peer to drain, and then for Python to exit. Once this process has exited, systemd
   * or a container runtime kills the slots, which would lose their buffered writes.
   */
  private static void stop(Closeable peer, Process python, AtomicBoolean isStopping) {
    try {
      peer.close();
    } catch (IOException | IllegalStateException _) {
      // The peer has stopped, but cannot remove its own shutdown hook during the shutdown.
    }
    isStopping.set(true);
    try {
      python.getOutputStream().close();
      var _ = python.waitFor(EXIT_LIMIT);
    } catch (IOException _) {
      // Python has already exited.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Exits with a failure, even if the note blocks because stderr is not being read. */
  private static void exit(Terminal terminal, String note) {
    try {
      var _ = Thread.ofPlatform().daemon().start(() -> terminal.note(note)).join(NOTE_LIMIT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    System.exit(ExitCode.SOFTWARE);
  }

  private static void send(Process process, String line) {
    try {
      process.getOutputStream().write((line + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException _) {
      // Python has exited, so this process is about to exit too.
    }
  }
}
