package io.grapevine.work.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.files.DiskFullException;
import io.grapevine.files.MediaTypes;
import io.grapevine.files.Workspace;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FileEntry;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.os.GpuPool;
import io.grapevine.os.NvidiaGpus;
import io.grapevine.os.ProcessSession;
import io.grapevine.os.ProgramPath;
import io.grapevine.os.TaskEnvironment;
import io.grapevine.work.ReadinessReporter;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import java.io.File;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.Charset;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a program for each job. The payload is its stdin, or the file {@code {input}}. The result is
 * its stdout, or the file {@code {output}}, and all other output is the job's log. A suffix, as in
 * {@code {output}.mp4}, is part of the file's name and gives the result its media type.
 *
 * <p>{@code $GRAPEVINE_FILES} is the attempt's {@link Workspace}. If the payload is JSON with
 * files, the JSON contains their paths, all within that folder. No shell is involved, and the only
 * submitter input that can reach an argument is a short alphanumeric file suffix.
 *
 * <p>The program runs in a new, empty folder within the workspace, so that two jobs never see each
 * other's scratch files. Relative paths of the program and of its files are therefore made absolute
 * once, and {@code $GRAPEVINE_START_DIR} holds the directory in which the worker was started.
 */
public final class CommandHandler implements ReadinessReporter {
  /** How long the worker declines jobs of this type after the command has failed to start. */
  private static final Duration FAULT_DELAY = Duration.ofSeconds(5);

  private static final String NO_PROGRAM =
      "the command cannot be started: its program was not found";

  private static final Duration LAST_OUTPUT_WAIT = Duration.ofSeconds(1);

  /**
   * Matches an output line that reports an error. Indented lines are excluded, because they are
   * stack frames or source code.
   */
  private static final Pattern ERROR =
      Pattern.compile(
          "(?i)^(?=\\S).*(error|exception|fatal|panic|invalid|cannot|no such|not found|denied)");

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{(input|output)}");

  /** Matches a file suffix that is safe to include in a command argument. */
  private static final Pattern SUFFIX = Pattern.compile("(?<=.)\\.[A-Za-z0-9]{1,10}\\z");

  private static final Logger LOG = LoggerFactory.getLogger(CommandHandler.class);

  private final WorkType type;
  private final Set<Integer> busySlots = ConcurrentHashMap.newKeySet();
  private final List<String> arguments;

  /**
   * Files that the arguments refer to by relative path. All jobs share them, so a job must not
   * modify them.
   */
  private final List<File> sharedFiles;

  private final int concurrency;
  private final Path startDirectory;
  private final CommandGpus gpus;
  private final AtomicBoolean isSearching = new AtomicBoolean();
  private volatile boolean isMissing;
  private volatile Fault fault = new Fault("", System.nanoTime());

  /**
   * The files of one attempt.
   *
   * @param input the payload file, which is the only file in its folder
   * @param working the empty folder in which the program starts
   */
  private record Layout(Path input, Digest inputDigest, Path working) {}

  /**
   * The reason why the command failed to start, and the {@link System#nanoTime} at which to try
   * again.
   */
  private record Fault(String reason, long until) {}

  /**
   * @param gpus the GPUs that all commands of this worker share
   * @param startDirectory the absolute path against which relative paths are resolved
   * @throws IllegalArgumentException if the program is not installed, or an argument cannot be
   *     passed to it in the locale's encoding
   */
  public CommandHandler(
      WorkType type, List<String> arguments, int concurrency, Path startDirectory, GpuPool gpus) {
    // ProcessBuilder would silently replace the other characters with question marks.
    Charset encoding = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"), UTF_8);
    if (!encoding.newEncoder().canEncode(String.join(" ", arguments))) {
      throw new IllegalArgumentException(
          "the command of %s has characters that the locale's encoding (%s) lacks. Start the worker with LC_ALL=C.UTF-8."
              .formatted(type, encoding));
    }
    Optional<Path> program =
        arguments.isEmpty()
            ? Optional.empty()
            : ProgramPath.find(arguments.getFirst(), startDirectory);
    if (program.isEmpty()) {
      throw new IllegalArgumentException(
          "the program of %s was not found. Install it, or give its full path as the first argument."
              .formatted(type));
    }
    this.type = type;
    this.arguments = withAbsolutePaths(program.get(), arguments, startDirectory);
    this.concurrency = concurrency;
    this.startDirectory = startDirectory;
    this.gpus = new CommandGpus(gpus);
    this.sharedFiles =
        IntStream.range(1, arguments.size())
            .filter(i -> !arguments.get(i).equals(this.arguments.get(i)))
            .mapToObj(i -> new File(this.arguments.get(i)))
            .toList();
    // Do not log the other arguments, which may contain secrets.
    LOG.info("The command of {} runs {} with the files {}", type, program.get(), sharedFiles);
  }

  private static List<String> withAbsolutePaths(
      Path program, List<String> arguments, Path directory) {
    List<String> absolute = new ArrayList<>(List.of(program.toString()));
    for (String argument : arguments.subList(1, arguments.size())) {
      File file = new File(directory.toFile(), argument);
      boolean isRelativeFile =
          !new File(argument).isAbsolute()
              && !PLACEHOLDER.matcher(argument).find()
              && file.isFile();
      absolute.add(isRelativeFile ? file.getPath() : argument);
    }
    return List.copyOf(absolute);
  }

  @Override
  public WorkType type() {
    return type;
  }

  /** Omits the arguments, which may contain secrets. */
  @Override
  public String description() {
    return "Runs %s on the payload.".formatted(new File(arguments.getFirst()).getName());
  }

  @Override
  public String payloadSchema() {
    return "{\"contentMediaType\": \"application/octet-stream\"}";
  }

  @Override
  public boolean enforcesSchema() {
    return false;
  }

  @Override
  public int concurrency() {
    return concurrency;
  }

  @Override
  public Readiness readiness(Requirements wanted) {
    if (isMissing) {
      searchProgram();
      return Readiness.unavailable(NO_PROGRAM);
    }
    Fault latest = fault;
    return System.nanoTime() - latest.until() < 0
        ? Readiness.unavailable(latest.reason())
        : gpus.readiness();
  }

  /**
   * Searches for the missing program on another thread, because {@link #readiness} must not block.
   */
  private void searchProgram() {
    if (isSearching.compareAndSet(false, true)) {
      Thread.startVirtualThread(
          () -> {
            isMissing = !ProgramPath.has(arguments.getFirst());
            isSearching.set(false);
          });
    }
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    int slot = 0;
    while (!busySlots.add(slot)) {
      slot++;
    }
    long begin = System.nanoTime();
    String end = "was interrupted";
    try (GpuPool.Lease lease = gpus.take(job)) {
      Map<String, String> variables =
          new HashMap<>(Map.of("GRAPEVINE_SLOT", Integer.toString(slot)));
      if (lease != null) {
        variables.put(NvidiaGpus.VISIBLE, lease.devices());
      }
      WorkResult result = run(job, variables);
      end = "succeeded";
      return result;
    } catch (WorkFailedException failed) {
      end = "failed (%s)".formatted(failed.failure().detail().replaceAll("\\p{Cc}", " "));
      throw failed;
    } finally {
      busySlots.remove(slot);
      LOG.info(
          "{} {} attempt {} {} after {} ms",
          type,
          job.attempt().job(),
          job.attempt().number(),
          end,
          Duration.ofNanos(System.nanoTime() - begin).toMillis());
    }
  }

  private WorkResult run(WorkContext job, Map<String, String> variables)
      throws InterruptedException {
    Layout layout = layOut(job);
    Path input = layout.input();
    Path output = input.resolveSibling("output" + suffixOf("output").orElse(""));
    try {
      List<Long> modified = sharedFiles.stream().map(File::lastModified).toList();
      await(start(layout, output, variables, job), job);
      requireUnchangedSharedFiles(modified);
      if (suffixOf("output").isEmpty()) {
        requireUnchangedInput(layout, job);
        requireNoFileIn(layout.working());
      }
      requireNoFurtherOutputs(input, output);
      if (!Files.isRegularFile(output)) {
        throw WorkFailedException.retryable(
            "The command exited with code 0, but wrote no file to {output}.");
      }
      return new WorkResult(result(output, job));
    } catch (IOException failed) {
      throw WorkFailedException.retryable(
              "The worker cannot store the command's result: " + failed.getMessage())
          .causedBy(failed);
    }
  }

  /**
   * Fails if a shared file was modified during the job. It may be an output file left by a manual
   * test run, or a script that was just edited.
   */
  private void requireUnchangedSharedFiles(List<Long> modified) {
    for (int i = 0; i < sharedFiles.size(); i++) {
      if (sharedFiles.get(i).lastModified() != modified.get(i)) {
        throw WorkFailedException.retryable(
            "%s changed during the job, but it is shared by all jobs. If the command writes this file, delete it and restart the worker."
                .formatted(sharedFiles.get(i)));
      }
    }
  }

  /**
   * Fails if the command wrote extra files next to its result. Otherwise a job could, for example,
   * return a playlist without its segments. If {@code {output}} was written, files named after the
   * input, such as an index, are ignored.
   */
  private void requireNoFurtherOutputs(Path input, Path output) throws IOException {
    boolean hasResult = suffixOf("output").isPresent() && output.toFile().length() > 0;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(output.resolveSibling(""))) {
      for (Path file : files) {
        String name = file.toFile().getName();
        if (file.equals(input) || file.equals(output) || (hasResult && name.startsWith("input"))) {
          continue;
        }
        String outputName = output.toFile().getName();
        if (name.startsWith(outputName + ".") && !Files.exists(output)) {
          String suffix = name.substring(outputName.length());
          throw WorkFailedException.permanent(
              "The program added the suffix %1$s to {output}, so the result was not found. Write: sh -c '%2$s && mv result%1$s \"$1\"' {input} {output}%1$s"
                  .formatted(suffix, asShellLine("\"$0\"", "result")));
        }
        throw WorkFailedException.permanent(
            "The command left %s next to its result, but only stdout or {output} is returned. Move the file that you need to {output}, or pack several into {output}.tar."
                .formatted(name));
      }
    }
  }

  private void requireUnchangedInput(Layout layout, WorkContext job) throws IOException {
    if (suffixOf("input").isEmpty()) {
      return;
    }
    if (!Files.isRegularFile(layout.input())) {
      throw WorkFailedException.permanent(
          "The command deleted {input}, so it probably wrote its result to another file. Only stdout is returned. Make the command write to stdout, or move its result: sh -c '%s && mv FILE \"$1\"' {input} {output}.SUFFIX"
              .formatted(asShellLine("\"$0\"", "")));
    }
    if (!job.workspace().read(layout.input()).digest().equals(layout.inputDigest())) {
      throw WorkFailedException.permanent(
          "The command modified {input} in place, but only stdout is returned, so the changes would be lost. Run the command on a copy: sh -c 'cp \"$0\" \"$1\" && %s' {input} {output}%s"
              .formatted(
                  asShellLine("\"$1\"", ""), suffixOfName(layout.input().toFile().getName())));
    }
  }

  private void requireNoFileIn(Path working) throws IOException {
    try (Stream<Path> files =
        Files.find(working, Integer.MAX_VALUE, (_, it) -> !it.isDirectory())) {
      List<Path> left = files.limit(3).map(working::relativize).sorted().toList();
      if (!left.isEmpty()) {
        throw WorkFailedException.permanent(
            "The command left %s in its working directory, but only stdout is returned. To return a file, write: sh -c '%s && mv FILE \"$1\"' {input} {output}.SUFFIX"
                .formatted(left, asShellLine("\"$0\"", "")));
      }
    }
  }

  /**
   * Formats the command for a shell snippet in an error message. Arguments other than the
   * placeholders are shown as "...", because they may contain secrets and the submitter sees the
   * error.
   */
  private String asShellLine(String input, String output) {
    List<String> words = new ArrayList<>(List.of(arguments.getFirst()));
    for (String argument : arguments.subList(1, arguments.size())) {
      String word =
          argument.startsWith("{input}") ? input : argument.startsWith("{output}") ? output : "...";
      if (!word.equals(words.getLast())) {
        words.add(word);
      }
    }
    return String.join(" ", words) + (suffixOf("input").isEmpty() ? " <" + input : "");
  }

  private static String suffixOfName(String name) {
    Matcher suffix = SUFFIX.matcher(name);
    return suffix.find() ? suffix.group() : "";
  }

  /**
   * Reads the result and names it after the payload's first file, so holiday.png may become
   * holiday.jpg. A JSON result stays an unnamed value, so that a parent's last step can read it.
   */
  private Content result(Path output, WorkContext job) throws IOException {
    String mediaType = MediaTypes.of(output.toFile().getName());
    Blob read = job.workspace().read(output);
    // Copy a small result to the heap, since it is stored inline in its job's database row.
    Blob blob =
        read.bytes().isLarge() ? read : new Blob(Bytes.wrap(read.bytes().array()), read.digest());
    return job.payload().files().stream()
        .map(FileEntry::name)
        .filter(name -> !name.equals(FileEntry.NAMELESS) && !Content.isJson(mediaType))
        .findFirst()
        .map(this::resultName)
        .map(name -> Content.ofFile(name, mediaType, blob))
        .orElseGet(() -> Content.of(mediaType, blob));
  }

  /**
   * Derives the result's file name. If the output has no suffix, the input's suffix is dropped
   * unless that would expose a misleading one: access.log.1 does not become access.log.
   */
  private String resultName(String inputName) {
    String stem = SUFFIX.matcher(inputName).replaceFirst("");
    String suffix = suffixOf("output").orElse("");
    return suffix.isEmpty() && stem.contains(".") ? inputName : stem + suffix;
  }

  private ProcessSession start(
      Layout layout, Path output, Map<String, String> variables, WorkContext job) {
    Path input = layout.input();
    ProcessBuilder command = command(input, job).directory(layout.working().toFile());
    command.environment().put("PWD", layout.working().toString());
    command.environment().put("GRAPEVINE_START_DIR", startDirectory.toString());
    command.environment().putAll(variables);
    command.environment().put("GRAPEVINE_JOB", job.attempt().job().toString());
    command.environment().put("GRAPEVINE_ATTEMPT", Integer.toString(job.attempt().number()));
    if (suffixOf("input").isEmpty()) {
      command.redirectInput(input.toFile());
    }
    if (suffixOf("output").isEmpty()) {
      command.redirectOutput(output.toFile());
    } else {
      command.redirectErrorStream(true);
    }
    if (!ProgramPath.has(arguments.getFirst())) {
      isMissing = true;
      throw WorkFailedException.deferred(NO_PROGRAM);
    }
    try {
      command.environment().put("GRAPEVINE_FILES", job.folder().toString());
      return ProcessSession.start(command);
    } catch (IOException failed) {
      throw notStarted(failed, job);
    }
  }

  private Layout layOut(WorkContext job) {
    Content payload = FilePlaces.unwrapLoneFile(job.payload());
    Workspace workspace = job.workspace();
    String name = inputName(payload) + suffixOf("input").orElse("");
    try {
      Blob bytes =
          payload.isComposite()
              ? job.blobs().write(out -> FilePlaces.save(payload, workspace::layOut, out))
              : new Blob(payload.bytes(), payload.digest());
      Path input =
          workspace.layOut(List.of(new FileEntry("", name, Content.BINARY, bytes))).getFirst();
      return new Layout(input, bytes.digest(), Files.createTempDirectory(job.folder(), "work-"));
    } catch (IOException failed) {
      throw notStarted(failed, job);
    } catch (IllegalArgumentException misplaced) {
      throw WorkFailedException.badInput(String.valueOf(misplaced.getMessage()));
    }
  }

  /**
   * Defers the job without using up an attempt. Also marks the command as temporarily unavailable,
   * unless the cause is specific to this job, such as a payload that is too large for the disk or
   * corrupt.
   */
  private WorkFailedException notStarted(IOException cause, WorkContext job) {
    String reason = "the command cannot be started: " + cause.getMessage();
    if (!(cause instanceof DiskFullException || cause instanceof DamagedDataException)
        && !job.isCancelled()) {
      fault = new Fault(reason, System.nanoTime() + FAULT_DELAY.toNanos());
    }
    return WorkFailedException.deferred(reason).causedBy(cause);
  }

  /**
   * Returns the file name that replaces {@code {input}}. It keeps the submitted file's suffix,
   * unless the command specifies one.
   */
  private String inputName(Content payload) {
    boolean namesSuffix = !suffixOf("input").orElse("").isEmpty();
    return "input" + (namesSuffix ? "" : suffixOfName(payload.fileName().orElse("")));
  }

  /**
   * Returns the suffix that follows the placeholder in the arguments, which may be "". Returns an
   * empty {@code Optional} if no argument contains the placeholder.
   */
  private Optional<String> suffixOf(String placeholder) {
    return Pattern.compile("\\{" + placeholder + "}((\\.\\w+)*)")
        .matcher(String.join(" ", arguments))
        .results()
        .findFirst()
        .map(found -> found.group(1));
  }

  private ProcessBuilder command(Path input, WorkContext job) {
    List<String> words = new ArrayList<>();
    for (String argument : arguments) {
      words.add(
          argument
              .replace(
                  "{input}",
                  input
                      .resolveSibling(inputName(FilePlaces.unwrapLoneFile(job.payload())))
                      .toString())
              .replace("{output}", input.resolveSibling("output").toString()));
    }
    return TaskEnvironment.withoutSettings(new ProcessBuilder(words));
  }

  private static void await(ProcessSession processes, WorkContext job)
      throws IOException, InterruptedException {
    boolean hasSucceeded = false;
    try {
      AtomicReference<String> lastOutput = new AtomicReference<>("");
      Thread reader =
          Thread.ofPlatform()
              .daemon()
              .name("grapevine-command-log")
              .start(() -> copy(processes.log(), job, lastOutput));
      int exitCode =
          processes.waitFor(name -> job.log("Waiting for the background process " + name + ".\n"));
      // Limit the wait, because another process may keep the pipe open.
      var _ = reader.join(LAST_OUTPUT_WAIT);
      if (exitCode != 0) {
        throw failure(exitCode, Objects.requireNonNull(lastOutput.get()).strip());
      }
      hasSucceeded = true;
    } finally {
      try {
        if (!hasSucceeded) {
          processes.stop();
        }
      } finally {
        processes.closeLog();
      }
    }
  }

  /**
   * Creates the failure for a non-zero exit code. It quotes the last line that looks like an error,
   * because the final line of output is often just a usage hint or a version.
   */
  private static WorkFailedException failure(int exitCode, String output) {
    List<String> lines = output.lines().toList();
    if (lines.isEmpty()) {
      return WorkFailedException.retryable("The command exited with code %s.".formatted(exitCode));
    }
    String line =
        lines.reversed().stream().filter(ERROR.asPredicate()).findFirst().orElse(lines.getLast());
    return WorkFailedException.retryable(
            "%s (exit code %s)"
                .formatted(WellFormedText.shortened(line, Failure.MAX_DETAIL_LENGTH / 2), exitCode))
        .withTrace(lines.size() > 1 ? output : "");
  }

  private static void copy(Reader log, WorkContext job, AtomicReference<String> lastOutput) {
    char[] buffer = new char[8_192];
    try (log) {
      for (int count = log.read(buffer); count >= 0; count = log.read(buffer)) {
        String text = new String(buffer, 0, count);
        job.log(text);
        String recent = lastOutput.get() + text;
        lastOutput.set(
            recent.substring(Math.max(0, recent.length() - Failure.MAX_STACK_TRACE_LENGTH)));
      }
    } catch (IOException _) {
      // The log was closed.
    }
  }
}
