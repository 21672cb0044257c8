package io.grapevine.run.worker;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.work.Console;
import io.grapevine.work.JobContext;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A shell in its own session that runs one command, with its input, output and exit status in the
 * files of one folder. The shell gets these files open, so the command cannot name or replace them.
 * It needs nothing of this process, and a later one can go on with the same folder.
 */
final class Supervisor {
  /** Bytes of each output that are kept from its beginning. */
  static final long HEAD = Console.KEPT_BYTES;

  /** Bytes of each output that are kept before its end. */
  static final long TAIL = 64L << 20;

  /**
   * File 3 gets the status of the command, and that of the copy of each output, which fails if the
   * disk takes no more. On file 4, a first line starts the command, and a second one ends its
   * input, which file 5 keeps open until then. The command gets pipes, since {@code >/dev/stdout}
   * would empty a file. Only the command gets the requester's variables and obeys signals. The
   * shell's own word for a signal, such as "Terminated", is no output of the command.
   */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM
      read -r _ <&4 || exit
      read -r _ <&4 &
      exec 4<&- 5>&-
      cd "$1" || exit
      shift
      {
        cat | {
          (trap - HUP INT QUIT TERM; eval "unset GRAPEVINE_ENV; $GRAPEVINE_ENV"; exec "$@") 2>&7 3>&- 6>&- 7>&-
          echo "exit $?" >&3
        } 7>&1 >&6 2>/dev/null | { cat >&2; echo "copy $?" >&3; }
      } 6>&1 | { cat; echo "copy $?" >&3; }
      """;

  /** With this line the status file has its block, so that the others fit on a full disk. */
  private static final String FIRST_LINE = "start\n";

  private static final Pattern STATUS_LINE = Pattern.compile("(exit|copy) (\\d{1,3})\n");
  private static final int STATUS_BYTES_MAX = 64;

  private static final int O_RDONLY = 0;
  private static final int O_RDWR = 2;
  private static final int O_APPEND = 0x401; // with O_WRONLY
  private static final int O_NONBLOCK = 0x800;

  private final Path folder;
  private final Input input = new Input();

  /**
   * A program to start.
   *
   * @param own all variables of the shell
   * @param variables further ones of the command
   * @param sandbox absent for a container engine, which needs the rights of the user
   */
  record Launch(
      List<String> command,
      Path directory,
      Map<String, String> own,
      Map<String, String> variables,
      @Nullable Sandbox sandbox) {}

  Supervisor(Path folder) {
    this.folder = folder;
  }

  Path stdout() {
    return folder.resolve("stdout");
  }

  Path stderr() {
    return folder.resolve("stderr");
  }

  /** The input of the command. A write waits while the command does not read. */
  OutputStream stdin() {
    return input;
  }

  /**
   * Starts the shell, which waits for {@link #release}. Output is added to that of an earlier one.
   *
   * @return the id of the process, which has the mark
   */
  int start(Launch launch, Processes processes) throws IOException {
    for (Path file : List.of(stdout(), stderr())) {
      Files.write(file, new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
    Files.writeString(folder.resolve("status"), FIRST_LINE);
    List<Integer> files = new ArrayList<>();
    try (Arena memory = Arena.ofShared()) {
      for (Path pipe : List.of(folder.resolve("stdin"), folder.resolve("control"))) {
        Files.deleteIfExists(pipe);
        Linux.require("mkfifo", memory.allocateFrom(pipe.toString()).address(), 0600);
      }
      // Opening a pipe for reading waits for a writer, so that one comes first.
      files.add(open("stdin", O_RDWR));
      files.addFirst(open("control", O_RDWR));
      files.addFirst(open("status", O_APPEND));
      files.addFirst(open("stderr", O_APPEND));
      files.addFirst(open("stdout", O_APPEND));
      files.addFirst(open("stdin", O_RDONLY));
      int process = onOwnThread(() -> spawn(launch, files, memory));
      mark(process, processes);
      return process;
    } finally {
      files.forEach(file -> Linux.call("close", file));
    }
  }

  private static void mark(int process, Processes processes) throws IOException {
    try {
      processes.add(process);
    } catch (IOException refused) {
      Signal.KILL.sendTo(process);
      Linux.call("waitpid", process, 0, 0);
      throw refused;
    }
    // If memory runs out, the kernel ends a command rather than the peer.
    try (OutputStream score = new FileOutputStream("/proc/" + process + "/oom_score_adj")) {
      score.write("1000".getBytes(UTF_8));
    } catch (IOException readOnly) {
      // The peer measures the memory as well.
    }
  }

  /** The number is above those that the shell gets, so that no copy overwrites its source. */
  private int open(String name, int flags) throws IOException {
    int file = Linux.open(folder.resolve(name), flags);
    int copy = Linux.call("fcntl", file, /* F_DUPFD_CLOEXEC */ 1030, 10);
    Linux.call("close", file);
    if (copy < 0) {
      throw new IOException(folder.resolve(name) + " cannot be opened");
    }
    return copy;
  }

  /**
   * A command may trace and signal each thread in its sandbox, and so reach this whole process.
   * Hence this returns only when the kernel has removed the thread.
   */
  private static int onOwnThread(Callable<Integer> work) throws IOException {
    FutureTask<Integer> task = new FutureTask<>(work);
    AtomicInteger id = new AtomicInteger();
    Thread.ofPlatform()
        .name("grapevine-spawn")
        .start(
            () -> {
              id.set(Linux.call("syscall", /* gettid */ Linux.IS_X86 ? 186 : 178));
              task.run();
            });
    while (!task.isDone() || Files.exists(Path.of("/proc/self/task/" + id.get()))) {
      LockSupport.parkNanos(200_000);
    }
    if (task.state() != Future.State.SUCCESS) {
      throw new IOException("the command cannot be started", task.exceptionNow());
    }
    return task.resultNow();
  }

  /** Not {@link ProcessBuilder}: it starts a lasting thread, which would be in the sandbox. */
  private static int spawn(Launch launch, List<Integer> files, Arena memory) throws IOException {
    List<String> arguments =
        new ArrayList<>(List.of("sh", "-c", SCRIPT, "grapevine", launch.directory().toString()));
    arguments.addAll(launch.command());
    List<String> variables = new ArrayList<>();
    launch.own().forEach((name, value) -> variables.add(name + "=" + value));
    variables.add("GRAPEVINE_ENV=" + exports(launch.variables()));
    long actions = memory.allocate(512, 8).address();
    long attributes = memory.allocate(512, 8).address();
    MemorySegment process = memory.allocate(JAVA_INT);
    Linux.require("posix_spawnattr_init", attributes);
    // A new session; no signal is blocked or ignored.
    Linux.require("posix_spawnattr_setflags", attributes, 0x80 | 0x08 | 0x04);
    long allSignals = memory.allocate(128, 8).fill((byte) -1).address();
    Linux.require("posix_spawnattr_setsigdefault", attributes, allSignals);
    Linux.require("posix_spawn_file_actions_init", actions);
    try {
      for (int number = 0; number < files.size(); number++) {
        Linux.require("posix_spawn_file_actions_adddup2", actions, files.get(number), number);
      }
      // This thread gets its own table of open files, and passes none of them on.
      Linux.require("syscall", /* close_range */ 436, 3, Integer.MAX_VALUE, 2 | 4);
      if (launch.sandbox() != null) {
        launch.sandbox().enter();
      }
      long shell = memory.allocateFrom("/bin/sh").address();
      long argv = strings(arguments, memory);
      long envp = strings(variables, memory);
      Linux.require("posix_spawn", process.address(), shell, actions, attributes, argv, envp);
      return process.get(JAVA_INT, 0);
    } finally {
      Linux.call("posix_spawn_file_actions_destroy", actions);
    }
  }

  private static String exports(Map<String, String> variables) {
    StringBuilder script = new StringBuilder();
    variables.forEach(
        (name, value) ->
            script.append("export " + name + "='" + value.replace("'", "'\\''") + "';"));
    return script.toString();
  }

  private static long strings(List<String> texts, Arena memory) {
    MemorySegment pointers = memory.allocate(JAVA_LONG, texts.size() + 1L);
    for (int i = 0; i < texts.size(); i++) {
      pointers.setAtIndex(JAVA_LONG, i, memory.allocateFrom(texts.get(i)).address());
    }
    return pointers.address();
  }

  /** Lets the command begin. */
  void release() {
    offer("control", new byte[] {'\n'}, 0, 1);
  }

  /** Ends the input of the command. Further calls do no harm. */
  void endInput() {
    release();
  }

  /** Writes to a pipe without waiting, and returns the number of bytes that it took. */
  private int offer(String name, byte[] bytes, int offset, int length) {
    int pipe = Linux.open(folder.resolve(name), O_RDWR | O_NONBLOCK);
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment piece = memory.allocate(Math.min(length, 64 << 10));
      MemorySegment.copy(bytes, offset, piece, JAVA_BYTE, 0, (int) piece.byteSize());
      return Math.max(0, Linux.call("write", pipe, piece.address(), piece.byteSize()));
    } finally {
      Linux.call("close", pipe);
    }
  }

  /** The exit status of the command, 128 and more after a signal; empty while it runs. */
  OptionalInt status() throws IOException {
    return statuses("exit").findFirst();
  }

  /** Whether a part of an output could not be written. */
  boolean hasLostOutput() throws IOException {
    return statuses("copy").anyMatch(status -> status != 0);
  }

  /** Whether both outputs have ended, and are written whole. */
  boolean hasWholeOutput() throws IOException {
    return statuses("copy").filter(status -> status == 0).count() == 2;
  }

  private IntStream statuses(String kind) throws IOException {
    try (InputStream file = new FileInputStream(folder.resolve("status").toFile())) {
      return STATUS_LINE
          .matcher(new String(file.readNBytes(STATUS_BYTES_MAX), UTF_8))
          .results()
          .filter(line -> line.group(1).equals(kind))
          .mapToInt(line -> Integer.parseInt(line.group(2)));
    }
  }

  /** The time since the command has ended. */
  Duration sinceEnd() {
    long millis = System.currentTimeMillis() - folder.resolve("status").toFile().lastModified();
    return Duration.ofMillis(Math.max(0, millis));
  }

  /** Adds a line of Grapevine to the errors of the command. */
  void note(String text) throws IOException {
    Files.writeString(stderr(), "grapevine: " + text + "\n", StandardOpenOption.APPEND);
  }

  /** Frees the disk under the middle of endless output. The offsets stay as they are. */
  void trimOutput(JobContext job) {
    for (Path output : List.of(stdout(), stderr())) {
      long middle = job.discard(output, output.toFile().length() - TAIL) - HEAD;
      if (middle > 0) {
        int file = Linux.open(output, O_RDWR);
        Linux.call("fallocate", file, /* a hole, at the same size */ 3, HEAD, middle);
        Linux.call("close", file);
      }
    }
  }

  /** Copies the beginning and the end of an output, with a mark if something was between them. */
  static void copy(Path output, long head, long tail, OutputStream to) throws IOException {
    try (SeekableByteChannel file = Files.newByteChannel(output)) {
      InputStream in = Channels.newInputStream(file);
      long middle = file.size() - head - tail;
      if (middle > 0) {
        for (long left = head; left > 0; left -= 1 << 16) {
          to.write(in.readNBytes((int) Math.min(left, 1 << 16)));
        }
        to.write("\ngrapevine: %d bytes are left out here\n".formatted(middle).getBytes(UTF_8));
        file.position(head + middle);
      }
      in.transferTo(to);
    }
  }

  private final class Input extends OutputStream {
    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value});
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      int pauses = 0;
      for (int done = 0; done < length; ) {
        if (status().isPresent() || Thread.currentThread().isInterrupted()) {
          throw new IOException("the command reads no more input");
        }
        int count = offer("stdin", bytes, offset + done, length - done);
        done += count;
        pauses = count > 0 ? 0 : Math.min(pauses + 1, 200);
        LockSupport.parkNanos(pauses * 250_000L);
      }
    }

    @Override
    public void close() {
      endInput();
    }
  }
}
