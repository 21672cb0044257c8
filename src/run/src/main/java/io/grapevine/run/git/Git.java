package io.grapevine.run.git;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.FileNames;
import java.io.File;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Runs git in one directory. The environment must be the peer's own: with a client's PATH, a client
 * in a sandbox could run a program outside it.
 *
 * <p>The configuration of a cloned or unpacked repository is hostile: it can name programs as file
 * system monitor, hook, filter or transport. Monitors, hooks and transports are turned off here.
 * Filters cannot be turned off, so a command that reads the work tree must run in a repository of
 * our own; see {@link #isolated}.
 */
final class Git {
  private static final int MINUTES_MAX = 30;
  private static final List<String> SAFE_OPTIONS =
      List.of("--no-replace-objects", "-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null");

  /** The only variables of git that are inherited. The others could name another repository. */
  private static final List<String> INHERITED = List.of("GIT_CONFIG_", "GIT_EXEC_PATH");

  private final Path directory;
  private final Map<String, String> variables;
  private final Path scratch;

  /**
   * @param scratch an existing private directory, for the input and output of the processes
   */
  Git(Path directory, Map<String, String> environment, Path scratch) {
    this.directory = directory;
    this.scratch = scratch;
    variables = new HashMap<>(environment);
    variables
        .keySet()
        .removeIf(
            name -> name.startsWith("GIT_") && INHERITED.stream().noneMatch(name::startsWith));
    variables.put("GIT_CEILING_DIRECTORIES", directory.resolveSibling("").toString());
    variables.put("GIT_OPTIONAL_LOCKS", "0");
    variables.put("LC_ALL", "C");
    // A partial clone would fetch what it lacks, with the transport that its configuration names.
    variables.put("GIT_NO_LAZY_FETCH", "1");
    variables.put("GIT_ALLOW_PROTOCOL", "none");
  }

  /** A git for the same work tree that reads no configuration but that of another git directory. */
  Git isolated(Path gitDirectory) {
    Git git = new Git(directory, variables, scratch);
    git.variables.keySet().removeIf(it -> it.startsWith("GIT_CONFIG_") || it.startsWith("XDG_"));
    git.variables.put("HOME", gitDirectory.toString());
    git.variables.put("GIT_CONFIG_NOSYSTEM", "1");
    git.variables.put("GIT_DIR", gitDirectory.toString());
    git.variables.put("GIT_WORK_TREE", directory.toString());
    return git;
  }

  /** The output of a command that must succeed, with its bytes kept as {@link FileNames} does. */
  String run(String... arguments) throws IOException {
    return runWith("", arguments);
  }

  /** Does {@link #run} with text on stdin. */
  String runWith(String input, String... arguments) throws IOException {
    return FileNames.fromBytes(execute(input, 0, arguments));
  }

  /** The output of a query, without its line end. It is empty if git's answer is "none" (1). */
  String query(String... arguments) throws IOException {
    return FileNames.fromBytes(execute("", 1, arguments)).strip();
  }

  private byte[] execute(String input, int exitCodeMax, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(program().toString()));
    command.addAll(SAFE_OPTIONS);
    command.addAll(List.of(arguments));
    // Files, unlike pipes, need no threads against a deadlock and let the wait have a limit.
    Path streams = Files.createTempDirectory(scratch, "streams");
    List<Path> files =
        List.of(streams.resolve("in"), streams.resolve("out"), streams.resolve("err"));
    try {
      ProcessBuilder builder =
          new ProcessBuilder(command)
              .directory(directory.toFile())
              .redirectInput(Files.write(files.get(0), FileNames.toBytes(input)).toFile())
              .redirectOutput(files.get(1).toFile())
              .redirectError(files.get(2).toFile());
      builder.environment().clear();
      builder.environment().putAll(variables);
      int exitCode = await(builder.start());
      if (exitCode < 0 || exitCode > exitCodeMax) {
        String errors = new String(Files.readAllBytes(files.get(2)), UTF_8);
        String reason = errors.lines().findFirst().orElse("exit code " + exitCode);
        throw new GitException(
            "git %s failed: %s".formatted(arguments[0], FileNames.printable(reason)));
      }
      return Files.readAllBytes(files.get(1));
    } finally {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
      Files.delete(streams);
    }
  }

  private static int await(Process process) throws IOException {
    try {
      if (!process.waitFor(MINUTES_MAX, TimeUnit.MINUTES)) {
        throw new GitException("git did not answer within " + MINUTES_MAX + " minutes");
      }
      return process.exitValue();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException();
    } finally {
      process.destroyForcibly();
    }
  }

  /** Skips the relative entries of PATH, which would find a program in the project. */
  private Path program() throws GitException {
    String path = variables.getOrDefault("PATH", "");
    for (String entry : path.split(File.pathSeparator, -1)) {
      File program = new File(entry, "git");
      if (new File(entry).isAbsolute() && program.isFile() && program.canExecute()) {
        return program.toPath();
      }
    }
    throw new GitException("git is not installed here");
  }
}
