package io.grapevine.run.worker;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.FileNames;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.terminal.WindowSize;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A shell in its own session that runs one command, with its input, output and exit status in the
 * files of one folder. The shell gets these files open, so the command cannot name or replace them.
 * It needs nothing of the peer's process, and a later peer can go on with the same folder.
 *
 * <pre>
 * sh                        waits for the command, and writes its exit status
 * |- cat, cat               copy its output and its errors into files
 * |- cat                    copies its input, if it has one
 * '- setsid or bwrap        the wrapper of the sandbox, which opens a new session
 *    '- the command         in a process group that has none of the above
 * </pre>
 *
 * <p>For a command with a terminal, the copies of output and input hold the master of the
 * pseudo-terminal. So the terminal, too, outlives the peer's process.
 */
final class Supervisor {
  /** Bytes of each output that are kept from its beginning. */
  static final long HEAD = OutputLog.KEPT_BYTES;

  /** Bytes of each output that are kept before its end. */
  static final long TAIL = 64L << 20;

  /**
   * The file descriptor to which a wrapper may write {@code "child-pid": N}, as bubblewrap does.
   */
  static final int WRAPPER_STATUS_FD = 4;

  /** The name of a symlink in the folder, which leads to the terminal if the command has one. */
  static final String TERMINAL = "terminal";

  /** The name of the file in which the shell reports. */
  static final String STATUS = "status";

  /** With this line the status file has its block, so that the others fit on a full disk. */
  private static final String FIRST_LINE = "start\n";

  private static final Pattern STATUS_LINE =
      Pattern.compile("(exit|copy|group|child-pid)(?:\":)? (\\d{1,9})[,\n]");
  private static final int STATUS_BYTES_MAX = 512;

  /** From the release until the command runs, which takes milliseconds on an idle machine. */
  private static final Duration START_LIMIT = Duration.ofSeconds(10);

  private static final int O_RDONLY = 0;
  private static final int O_RDWR = 2;
  private static final int O_NOCTTY = 0x100;
  private static final int O_APPEND = 0x401; // with O_WRONLY
  private static final int O_NONBLOCK = 0x800;
  private static final int O_CLOEXEC = 0x80000;
  private static final Path NO_INPUT = Path.of("/dev/null");

  /** The number of file descriptors that the shell gets. */
  private static final int DESCRIPTORS = 10;

  private final Path folder;
  private volatile boolean isInputOver;

  /**
   * A program to start.
   *
   * @param wrapper as in {@link Sandbox.Entrance}
   * @param directory where the command starts, as it sees it
   * @param own all variables of the shell and the wrapper
   * @param mergesErrors whether stderr is the same pipe or terminal as stdout
   * @param memoryBytes the limit for a cgroup; 0 for none
   */
  record Launch(
      List<String> wrapper,
      CommandScript command,
      String directory,
      Map<String, String> own,
      boolean hasInput,
      Optional<RunPayload.Terminal> terminal,
      boolean mergesErrors,
      long memoryBytes,
      Confinement confinement) {}

  Supervisor(Path folder) {
    this.folder = folder;
  }

  Path stdout() {
    return folder.resolve("stdout");
  }

  Path stderr() {
    return folder.resolve("stderr");
  }

  /** The input of the command. */
  RunInput.Pipe stdin() {
    return new Input();
  }

  /**
   * Starts the shell, which waits for {@link #release}. Output is added to that of an earlier one.
   *
   * @param launch its confinement is closed afterwards
   * @param admitsShells whether {@link #runInside} is to work, which costs an idle process
   * @return the id of the process, which has the mark
   */
  int start(Launch launch, Processes processes, boolean admitsShells) throws IOException {
    return start(launch, processes, admitsShells, -1);
  }

  /**
   * @param input a file descriptor for the stdin of a launch without input; negative for none
   */
  int start(Launch launch, Processes processes, boolean admitsShells, int input)
      throws IOException {
    isInputOver = false;
    List<Integer> files = new ArrayList<>();
    try (Arena memory = Arena.ofShared();
        Confinement _ = launch.confinement()) {
      for (Path file : List.of(stdout(), stderr())) {
        Files.write(file, new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      }
      Path status = Files.writeString(folder.resolve(STATUS), FIRST_LINE);
      boolean hasInput = launch.hasInput() || launch.terminal().isPresent();
      Path stdin = hasInput ? createFifo("stdin", memory) : NO_INPUT;
      // Opening a FIFO for reading waits for a writer, so the last descriptor is opened first.
      files.add(open(stdin, O_RDWR));
      files.add(input < 0 ? open(stdin, O_RDONLY) : duplicate(input));
      for (Path file : List.of(stdout(), stderr(), status)) {
        files.add(open(file, O_APPEND));
      }
      files.add(open(createFifo("control", memory), O_RDWR));
      if (launch.terminal().isPresent()) {
        addTerminal(files, launch.terminal().get().size());
      } else {
        addPipe(files, memory);
      }
      files.add(open(admitsShells ? createFifo("shells", memory) : NO_INPUT, O_RDWR));
      addPipe(files, memory);
      // The shell opens the reading end again when it has a descriptor to spare.
      Linux.call("close", files.remove(/* index */ files.size() - 2));
      files.add(files.removeFirst());
      int process = onOwnThread(() -> spawn(launch, files, memory));
      mark(process, processes, launch.memoryBytes());
      return process;
    } finally {
      files.forEach(file -> Linux.call("close", file));
    }
  }

  private static void mark(int process, Processes processes, long memoryBytes) throws IOException {
    try {
      processes.add(process, memoryBytes);
    } catch (IOException refused) {
      Signal.KILL.sendTo(process);
      Linux.call("waitpid", process, 0, 0);
      throw refused;
    }
  }

  private Path createFifo(String name, Arena memory) throws IOException {
    Path fifo = folder.resolve(name);
    Files.deleteIfExists(fifo);
    Linux.require("mkfifo", memory.allocateFrom(fifo.toString()).address(), 0600);
    return fifo;
  }

  private static void addPipe(List<Integer> files, Arena memory) throws IOException {
    MemorySegment ends = memory.allocate(JAVA_INT, 2);
    Linux.require("pipe2", ends.address(), O_CLOEXEC);
    for (int end : ends.toArray(JAVA_INT)) {
      files.add(renumber(end));
    }
    if (files.contains(-1)) {
      throw new IOException("the peer has too many open files");
    }
  }

  private void addTerminal(List<Integer> files, WindowSize size) throws IOException {
    try (Pty master = Pty.create(Path.of("/dev/ptmx"), size)) {
      Files.deleteIfExists(folder.resolve(TERMINAL));
      Files.createSymbolicLink(folder.resolve(TERMINAL), master.slave());
      files.add(renumber(master.share()));
      files.add(open(master.slave(), O_RDWR | O_NOCTTY));
    }
  }

  private static int open(Path path, int flags) throws IOException {
    int file = renumber(Linux.open(path, flags));
    if (file < 0) {
      throw new IOException(path + " cannot be opened");
    }
    return file;
  }

  /** Moves a descriptor above those that the shell gets, so that no dup2 overwrites its source. */
  private static int renumber(int file) {
    int copy = duplicate(file);
    Linux.call("close", file);
    return copy;
  }

  private static int duplicate(int file) {
    return Linux.call("fcntl", file, /* F_DUPFD_CLOEXEC */ 1030, DESCRIPTORS);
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
    List<String> variables = new ArrayList<>();
    launch.own().forEach((name, value) -> variables.add(name + "=" + value));
    launch.command().parts().forEach((name, value) -> variables.add(name + "=" + value));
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
      passNoOtherFiles();
      launch.confinement().enter();
      long shell = memory.allocateFrom("/bin/sh").address();
      long argv = strings(SupervisorScripts.arguments(launch), memory);
      long envp = strings(variables, memory);
      Linux.require("posix_spawn", process.address(), shell, actions, attributes, argv, envp);
      return process.get(JAVA_INT, 0);
    } finally {
      Linux.call("posix_spawn_file_actions_destroy", actions);
    }
  }

  /** Gives this thread its own table of open files, in which all close on exec. */
  private static void passNoOtherFiles() throws IOException {
    if (Linux.call("syscall", /* close_range */ 436, 3, Integer.MAX_VALUE, 2 | 4) == 0) {
      return;
    }
    // Linux before 5.11, as on many a NAS.
    Linux.require("unshare", /* CLONE_FILES */ 0x400);
    String[] files = new File("/proc/thread-self/fd").list();
    if (files == null) {
      throw new IOException("the open files of the peer cannot be listed");
    }
    for (String file : files) {
      Linux.call("fcntl", Integer.parseInt(file), /* F_SETFD */ 2, /* FD_CLOEXEC */ 1);
    }
  }

  private static long strings(List<String> texts, Arena memory) {
    MemorySegment pointers = memory.allocate(JAVA_LONG, texts.size() + 1L);
    for (int i = 0; i < texts.size(); i++) {
      byte[] bytes = FileNames.toBytes(texts.get(i) + "\0");
      pointers.setAtIndex(JAVA_LONG, i, memory.allocateFrom(JAVA_BYTE, bytes).address());
    }
    return pointers.address();
  }

  /** Lets the command begin. */
  void release() {
    offer("control", new byte[] {'\n'}, 0, 1);
  }

  /**
   * Sends a signal to the process group of the command. Waits for a command that is about to start.
   *
   * @return false if the command does not run
   */
  boolean signal(Signal signal, Processes processes) {
    try {
      if (!awaitStart(processes)) {
        return false;
      }
      // A command in a PID namespace does not know the id that its group has outside.
      int group = IntStream.concat(statuses("child-pid"), statuses("group")).findFirst().orElse(0);
      return processes.hasGroup(group) && signal.sendToGroup(group);
    } catch (IOException ended) {
      return false;
    }
  }

  /** Waits for a command that is about to start. Returns false if it does not. */
  boolean awaitStart(Processes processes) throws IOException {
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    while (!hasEnteredSandbox()) {
      if (!processes.contains(processes.supervisor()) || System.nanoTime() - deadline > 0) {
        return false;
      }
      LockSupport.parkNanos(1_000_000);
    }
    return true;
  }

  boolean hasTerminal() {
    return Files.isSymbolicLink(folder.resolve(TERMINAL));
  }

  /**
   * Opens the slave of the command's terminal.
   *
   * @throws IOException if the command has none, or has ended
   */
  Pty openTerminal(Processes processes) throws IOException {
    Pty slave = Pty.open(folder.resolve(TERMINAL));
    // The shell holds the slave until the command has ended. Then its number may be another's.
    if (status().isPresent() || !processes.contains(processes.supervisor())) {
      slave.close();
      throw new IOException("the command has ended");
    }
    return slave;
  }

  /** The first process of the sandbox's own namespaces; empty if it has none. */
  OptionalInt init() throws IOException {
    return statuses("child-pid").findFirst();
  }

  /** The device that creates pseudo-terminals which the command can open. */
  Path terminalMultiplexer() throws IOException {
    OptionalInt init = init();
    return Path.of(
        init.isPresent() ? "/proc/" + init.getAsInt() + "/root/dev/pts/ptmx" : "/dev/ptmx");
  }

  /**
   * Lets a shell inside the sandbox run a line, which must not take long. That shell was forked
   * from the process that became the command, and so has exactly its rights, its directory and its
   * variables. Only its PATH is that of the peer; the command's is its second argument.
   *
   * @param line of less than 4096 bytes, which a FIFO takes whole or not at all
   * @return false if the line was not accepted
   */
  boolean runInside(String line) {
    byte[] bytes = (line + "\n").getBytes(UTF_8);
    return offer("shells", bytes, 0, bytes.length) == bytes.length;
  }

  /** Whether the wrapper has done its work. If not, an exit status is that of the wrapper. */
  boolean hasEnteredSandbox() throws IOException {
    return statuses("group").findAny().isPresent();
  }

  /** The first line of the errors, which tells why a wrapper has failed. */
  String firstError() throws IOException {
    try (InputStream errors = new FileInputStream(stderr().toFile())) {
      String text = new String(errors.readNBytes(STATUS_BYTES_MAX), UTF_8);
      return text.lines()
          .findFirst()
          .orElse("it has ended without a word")
          .replaceFirst("\\.$", "");
    }
  }

  /** Ends the input of the command. Further calls do no harm. */
  void endInput() {
    isInputOver = true;
    release();
  }

  /**
   * Types Ctrl+D into a terminal whose input has ended. Call it every second: a terminal has no
   * lasting end of file, and loses a Ctrl+D that waits while a program changes the mode.
   */
  void repeatEndOfInput() {
    if (isInputOver && hasTerminal()) {
      offer("stdin", new byte[] {4}, 0, 1);
    }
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
    try (InputStream file = new FileInputStream(folder.resolve(STATUS).toFile())) {
      byte[] bytes = new byte[STATUS_BYTES_MAX];
      return STATUS_LINE
          .matcher(new String(bytes, 0, Math.max(0, file.read(bytes)), UTF_8))
          .results()
          .filter(line -> line.group(1).equals(kind))
          .mapToInt(line -> Integer.parseInt(line.group(2)));
    }
  }

  /** The time since the command has ended; zero if it was killed together with this shell. */
  Duration sinceEnd() throws IOException {
    if (status().isEmpty()) {
      return Duration.ZERO;
    }
    long millis = System.currentTimeMillis() - folder.resolve(STATUS).toFile().lastModified();
    return Duration.ofMillis(Math.max(0, millis));
  }

  /** Adds a line of Grapevine to the errors of the command. */
  void note(String text) throws IOException {
    Files.writeString(stderr(), "grapevine: " + text + "\n", StandardOpenOption.APPEND);
  }

  /** Empties the files of the outputs. The copies append, so they go on at the beginning. */
  void clearOutput() throws IOException {
    for (Path output : List.of(stdout(), stderr())) {
      if (output.toFile().length() > 0) {
        // After a truncation ext4 writes a file to the disk at its next close, so that is now.
        new FileOutputStream(output.toFile()).close();
      }
    }
  }

  /** Cuts some bytes off the end of an output, and returns whether it ended with them. */
  static boolean removeSuffix(Path output, byte[] suffix) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(output.toFile(), "rw")) {
      long start = file.length() - suffix.length;
      if (start < 0) {
        return false;
      }
      byte[] end = new byte[suffix.length];
      file.seek(start);
      file.readFully(end);
      if (!Arrays.equals(end, suffix)) {
        return false;
      }
      file.setLength(start);
      return true;
    }
  }

  /** Frees the disk under the middle of endless output. The offsets stay as they are. */
  void trimOutput(OutputLog log) {
    for (StandardStream stream : StandardStream.values()) {
      Path output = folder.resolve(stream.fileName());
      long middle = log.discard(stream, output.toFile().length() - TAIL) - HEAD;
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

  /** It opens the FIFO for each call, since the command sees no end while any writer has it. */
  private final class Input implements RunInput.Pipe {
    private static final int POLLOUT = 4;

    @Override
    public int offer(byte[] bytes, int offset, int length) {
      return hasEnded() ? 0 : Supervisor.this.offer("stdin", bytes, offset, length);
    }

    /** Without its shell the FIFO has no reader, and would swallow any amount. */
    private boolean hasEnded() {
      try {
        return status().isPresent();
      } catch (IOException gone) {
        return true;
      }
    }

    @Override
    public void awaitRoom() {
      if (hasEnded()) {
        LockSupport.parkNanos(20_000_000);
        return;
      }
      int pipe = Linux.open(folder.resolve("stdin"), O_RDWR | O_NONBLOCK);
      try (Arena memory = Arena.ofConfined()) {
        // A struct pollfd on a little-endian machine.
        MemorySegment request = memory.allocateFrom(JAVA_INT, pipe, POLLOUT);
        Linux.call("poll", request.address(), 1, 1000);
      } finally {
        Linux.call("close", pipe);
      }
    }

    @Override
    public void end() {
      endInput();
    }
  }
}
