package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.grapevine.files.FileNames;
import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.StandardStream;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.Linux;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.WindowSize;
import java.io.File;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * The supervisor on Linux: a shell in its own session that runs one command in a sandbox. The shell
 * gets the files of the folder open, so the command cannot name or replace them. The processes of
 * the run are found by their mark, as {@link Processes} explains.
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
public final class LinuxSupervisor extends Supervisor {
  /**
   * The file descriptor to which a wrapper may write {@code "child-pid": N}, as bubblewrap does.
   */
  public static final int WRAPPER_STATUS_FD = 4;

  private static final int O_RDONLY = 0;
  private static final int O_RDWR = 2;
  private static final int O_NOCTTY = 0x100;
  private static final int O_APPEND = 0x401; // with O_WRONLY
  private static final int O_NONBLOCK = 0x800;
  private static final int O_CLOEXEC = 0x80000;
  private static final Path NO_INPUT = Path.of("/dev/null");

  /** The number of file descriptors that the shell gets. */
  private static final int DESCRIPTORS = 10;

  private static final int POLLOUT = 4;

  private volatile Processes processes;
  private boolean isChild;

  public LinuxSupervisor(Path folder, long mark, int process) {
    super(folder, mark);
    processes = new Processes(mark, process);
  }

  /** Those of the latest start. */
  public Processes processes() {
    return processes;
  }

  @Override
  public int start(Supervisor.Launch launch) throws IOException {
    return start(launch, -1);
  }

  /**
   * Starts the command of a launch.
   *
   * @param input a file descriptor for the stdin of a launch without input; negative for none
   */
  public int start(Supervisor.Launch launch, int input) throws IOException {
    List<Integer> files = new ArrayList<>();
    try (Arena memory = Arena.ofShared();
        Confinement _ = launch.confinement()) {
      createFiles();
      boolean hasInput = launch.hasInput() || launch.terminal().isPresent();
      Path stdin = hasInput ? createFifo("stdin", memory) : NO_INPUT;
      // Opening a FIFO for reading waits for a writer, so the last descriptor is opened first.
      files.add(open(stdin, O_RDWR));
      files.add(input < 0 ? open(stdin, O_RDONLY) : duplicate(input));
      for (Path file : List.of(stdout(), stderr(), folder.resolve(STATUS))) {
        files.add(open(file, O_APPEND));
      }
      files.add(open(createFifo("control", memory), O_RDWR));
      if (launch.terminal().isPresent()) {
        addTerminal(files, launch.terminal().get().size());
      } else {
        addPipe(files, memory);
      }

      addPipe(files, memory);

      files.add(files.removeFirst());
      int process = onOwnThread(() -> spawn(launch, files, memory));
      mark(process, launch.memoryBytes());
      processes = new Processes(processes.mark(), process);
      isChild = true;
      return process;
    } finally {
      files.forEach(file -> Linux.call("close", file));
    }
  }

  private void mark(int process, long memoryBytes) throws IOException {
    try {
      processes.add(process, memoryBytes);
    } catch (IOException refused) {
      Signal.KILL.sendTo(process);
      Linux.call("waitpid", process, 0, 0);
      throw refused;
    }
  }

  private Path createFifo(String file, Arena memory) throws IOException {
    Path fifo = folder.resolve(file);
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
    try (Pty master = Pty.create(size)) {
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
  private static int spawn(Supervisor.Launch launch, List<Integer> files, Arena memory)
      throws IOException {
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

  @Override
  public boolean signal(Signal signal) {
    try {
      if (!awaitStart()) {
        return false;
      }
      // A command in a PID namespace does not know the id that its group has outside.
      int group = IntStream.concat(statuses("child-pid"), statuses("group")).findFirst().orElse(0);
      return processes.hasGroup(group) && signal.sendToGroup(group);
    } catch (IOException ended) {
      return false;
    }
  }

  /**
   * Opens the slave of the command's terminal.
   *
   * @throws IOException if the command has none, or has ended
   */
  Pty openTerminal() throws IOException {
    Pty slave = Pty.open(folder.resolve(TERMINAL));
    // The shell holds the slave until the command has ended. Then its number may be another's.
    if (status().isPresent() || !isAlive()) {
      slave.close();
      throw new IOException("the command has ended");
    }
    return slave;
  }

  /** The first process of the sandbox's own namespaces; empty if it has none. */
  OptionalInt init() throws IOException {
    return statuses("child-pid").findFirst();
  }

  @Override
  void awaitRoom(String fifo) {
    int pipe = Linux.open(folder.resolve(fifo), O_RDWR | O_NONBLOCK);
    try (Arena memory = Arena.ofConfined()) {
      // A struct pollfd on a little-endian machine.
      MemorySegment request = memory.allocateFrom(JAVA_INT, pipe, POLLOUT);
      Linux.call("poll", request.address(), 1, 1000);
    } finally {
      Linux.call("close", pipe);
    }
  }

  @Override
  int offer(String fifo, byte[] bytes, int offset, int length) {
    int pipe = Linux.open(folder.resolve(fifo), O_RDWR | O_NONBLOCK);
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment piece = memory.allocate(Math.min(length, 64 << 10));
      MemorySegment.copy(bytes, offset, piece, JAVA_BYTE, 0, (int) piece.byteSize());
      return Math.max(0, Linux.call("write", pipe, piece.address(), piece.byteSize()));
    } finally {
      Linux.call("close", pipe);
    }
  }

  @Override
  public boolean isAlive() {
    return processes.contains(processes.supervisor());
  }

  @Override
  public List<Integer> members() {
    return processes.all();
  }

  @Override
  public boolean usesMoreThan(long bytes) {
    return processes.useMoreThan(bytes);
  }

  @Override
  public boolean hasRunOutOfMemory() {
    return processes.hasRunOutOfMemory();
  }

  @Override
  public void setAffinity(int process, BitSet cpus) {
    Processes.setAffinity(process, cpus);
  }

  @Override
  public void setAffinity(BitSet cpus) {
    processes.setAffinity(cpus);
  }

  @Override
  public CommandTerminal terminal(String engine) {
    return new LinuxTerminal(this, engine);
  }

  @Override
  public RunPorts ports(String job, List<Integer> ports, String engine) {
    return new LinuxPorts(job, ports, engine, this::processes);
  }

  @Override
  public boolean end(Duration grace) {
    boolean isOrderly = processes.end(grace);
    if (isChild) {
      Linux.call("waitpid", processes.supervisor(), 0, /* WNOHANG */ 1);
      isChild = false;
    }
    return isOrderly;
  }

  @Override
  public void dispose() {
    super.dispose();
    processes.release();
  }

  @Override
  public void maintain(OutputLog output) {
    trimOutput(output);
    repeatEndOfInput();
  }

  /** Frees the disk under the middle of endless output. The offsets stay as they are. */
  private void trimOutput(OutputLog log) {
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
}
