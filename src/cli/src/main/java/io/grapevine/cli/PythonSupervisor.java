package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.grapevine.cli.common.Terminal;
import io.grapevine.job.BackoffPolicy;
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
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ExitCode;
import sun.misc.Signal;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Starts the Python process that serves the tasks of some modules as HTTP endpoints. The two
 * processes end together: Python ends when its stdin closes, which also happens after a {@code kill
 * -9}, and this process exits when Python does.
 */
final class PythonSupervisor {
  /**
   * The project's folder goes last on the path, so that none of its modules replaces one that
   * Grapevine imports.
   */
  private static final String START =
      "import os, sys; sys.path.sort(key=lambda it: os.path.abspath(it) == os.getcwd()); from"
          + " grapevine._supervisor import main; main()";

  /**
   * The line that Python prints after each import of the modules.
   *
   * @param failure the reason why the import failed, in which case the other fields describe the
   *     older code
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
   * A peer's work types are fixed, so for other tasks Python asks it to stop, and then to start
   * again.
   */
  enum Step {
    STOP,
    START
  }

  /** Starts the peer for these tasks, and returns what stops it. */
  @FunctionalInterface
  interface PeerStarter {
    Closeable start(Endpoints tasks) throws IOException;
  }

  /**
   * A task. Its concurrency is 0 if it uses the shared slots, and its path is that of its slots.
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
            "The task %s has a wrong option among %s: %s. Write durations as 30s or 2h."
                .formatted(name, defaults, wrong.getMessage()),
            wrong);
      }
    }

    private static Duration duration(JsonNode text) {
      return DurationText.parse(text.asString());
    }
  }

  private PythonSupervisor() {}

  /** Waits for the import, however long a model takes to load, and then starts the peer. */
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
    Signal.handle(new Signal("HUP"), _ -> send(process, ""));
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException(
          "The tasks did not start with %s, which needs the package grapevine-client and all that they import. GRAPEVINE_PYTHON can name another Python."
              .formatted(python));
    }
    var _ =
        process
            .onExit()
            .thenRun(
                () -> {
                  terminal.note("The Python tasks have ended, so this worker stops.");
                  System.exit(ExitCode.SOFTWARE);
                });
    Closeable peer = starter.start(read(line));
    // During a restart, only this thread keeps the process alive.
    Thread.ofPlatform()
        .name("grapevine-reload")
        .daemon(!arguments.contains("--reload"))
        .start(() -> follow(process, peer, starter, terminal));
  }

  private static Endpoints read(String line) {
    Endpoints news = JsonMapper.shared().readValue(line, Endpoints.class);
    RunningCode.report(news.version(), news.failure());
    return news;
  }

  private static void follow(
      Process process, Closeable first, PeerStarter starter, Terminal terminal) {
    try {
      Closeable peer = first;
      for (String line; (line = process.inputReader(UTF_8).readLine()) != null; ) {
        Endpoints news = read(line);
        if (news.step() == Step.STOP && peer != null) {
          peer.close();
          peer = null;
          send(process, "restart");
        } else if (news.step() == Step.START) {
          peer = starter.start(news);
        }
      }
    } catch (IOException | RuntimeException failed) {
      terminal.note("The worker does not restart:  " + failed.getMessage());
      System.exit(ExitCode.SOFTWARE);
    }
  }

  private static void send(Process process, String line) {
    try {
      process.getOutputStream().write((line + "\n").getBytes(UTF_8));
      process.getOutputStream().flush();
    } catch (IOException _) {
      // Python has ended, and this process is about to follow.
    }
  }
}
