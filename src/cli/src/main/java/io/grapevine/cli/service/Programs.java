package io.grapevine.cli.service;

import io.grapevine.cli.client.CommandException;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs the programs of a service manager, such as {@code systemctl}. Tests replace it. */
@FunctionalInterface
interface Programs {
  /** Longer than a service manager waits for a peer to stop. */
  Duration LIMIT = PeerProcess.STOP_LIMIT.plusSeconds(20);

  /**
   * How a program has ended.
   *
   * @param output its stdout and stderr, or why it could not run
   */
  record Result(boolean isOk, String output) {}

  /** Runs a program to its end, without input. A program that is missing counts as failed. */
  Result run(List<String> words);

  default Result run(String... words) {
    return run(List.of(words));
  }

  /** Runs a program that has to succeed. */
  default void require(String... words) throws CommandException {
    Result result = run(words);
    if (!result.isOk()) {
      throw new CommandException(
          "%s has failed: %s".formatted(String.join(" ", words), result.output()));
    }
  }

  /** Runs a program of this machine. */
  static Result execute(List<String> words) {
    try {
      // Unlike a pipe, a file never blocks the program, and so cannot defeat the time limit.
      Path output = Files.createTempFile("grapevine-", ".out");
      try {
        Process process =
            new ProcessBuilder(words)
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        process.getOutputStream().close();
        if (!process.waitFor(LIMIT)) {
          process.destroyForcibly();
          return new Result(false, "it does not answer");
        }
        Charset charset = Charset.forName(System.getProperty("native.encoding"));
        String text = new String(Files.readAllBytes(output), charset).strip();
        return new Result(process.exitValue() == 0, text);
      } finally {
        var _ = output.toFile().delete();
      }
    } catch (IOException missing) {
      return new Result(false, String.valueOf(missing.getMessage()));
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return new Result(false, "it was interrupted");
    }
  }
}
