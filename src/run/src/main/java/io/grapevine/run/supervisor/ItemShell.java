package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.files.FileNames;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A shell that stays in a sandbox and starts one item of a sweep after another, each with one fork
 * and one exec. For one thread.
 *
 * <p>To the {@link Supervisor} it is an ordinary command, {@code sh -s}, whose stdin is a socket.
 * The peer writes the script of an item there, and the shell answers with the item's exit status.
 * Unlike a pipe, a socket cannot be opened through {@code /proc}, so an item cannot write to it.
 *
 * <p>When the socket closes, the shell waits for the item and exits with its status. From then on
 * nothing distinguishes the item from a single run. That is the answer to everything unusual: an
 * item that takes long, gets a signal or leaves something behind, and a peer that stops or crashes.
 * So this class handles only the item that ends soon and leaves the sandbox as it was.
 *
 * <p>All items write to the same two pipes, whose copies never see an end of file. To learn that
 * the files have all output of an item, the peer sends a random marker through each pipe, waits
 * until it arrives, and cuts it off.
 */
public final class ItemShell implements AutoCloseable {
  /** The command that the supervisor starts. */
  public static final List<String> COMMAND = List.of("/bin/sh", "-s");

  /**
   * The shell shares the process group of the item, so it has to survive the item's signals. It
   * moves its outputs away, since its own word for a signal, such as "Killed", is none of the item.
   * Only a process inside an IPC namespace can list its System V objects, so the shell does that.
   */
  private static final String PRELUDE =
      """
      exec 6>&1 8>&2 >/dev/null 2>&1
      trap 'echo ended >&0; exit $status' EXIT
      trap 'signalled=1' HUP INT QUIT TERM USR1 USR2 ALRM PIPE
      become() { exec "$@"; }
      report() {
        status=$?
        [ -z "$signalled" ] || exit
        for table in $ipc; do
          { read -r _ && read -r _; } <"/proc/sysvipc/$table" && exit
        done
        echo "$status" >&0
      }
      status=137
      report
      """;

  /** For the start of the sandbox, and for the shell to read a script. */
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  /** A new sandbox costs about 2 % of an item that takes this long. */
  private static final Duration ITEM_LIMIT = Duration.ofSeconds(1);

  /** A native wait notices no interrupt and no signal of the job, so it is cut into slices. */
  private static final int SLICE_MILLIS = 100;

  private static final int POLLIN = 1;
  private static final int POLLOUT = 4;
  private static final int POLLHUP = 0x10;
  private static final int O_WRONLY_NONBLOCK = 0x801;
  private static final int MSG_DONTWAIT_NOSIGNAL = 0x4040;
  private static final int ANSWER_BYTES_MAX = 16;

  private final LinuxSupervisor supervisor;
  private final byte[] marker;
  private final int socket;
  private final int[] pipes = {-1, -1};
  private int shellsEnd;
  private @Nullable Residue residue;

  /**
   * Creates the socket. The caller starts {@link #COMMAND} with {@link #input}, and then calls
   * {@link #connect}.
   *
   * @param marker a text that no command can guess
   */
  public ItemShell(LinuxSupervisor supervisor, String marker) throws IOException {
    this.supervisor = supervisor;
    this.marker = marker.getBytes(US_ASCII);
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment ends = memory.allocate(JAVA_INT, 2);
      Linux.require(
          "socketpair", /* AF_UNIX */ 1, /* SOCK_STREAM, CLOEXEC */ 0x80001, 0, ends.address());
      socket = ends.getAtIndex(JAVA_INT, 0);
      shellsEnd = ends.getAtIndex(JAVA_INT, 1);
    }
  }

  /** The file descriptor that becomes the stdin of the shell. */
  public int input() {
    return shellsEnd;
  }

  /**
   * Releases the supervisor, and waits until the shell is ready for an item.
   *
   * @param temporary the temporary directory of the sandbox
   * @return false if the sandbox did not start
   */
  public boolean connect(Path temporary) throws IOException {
    Processes processes = supervisor.processes();
    Linux.call("close", shellsEnd);
    shellsEnd = -1;
    Path files = Path.of("/proc/" + processes.supervisor() + "/fd");
    pipes[0] = Linux.open(files.resolve("6"), O_WRONLY_NONBLOCK);
    pipes[1] = Linux.open(files.resolve("8"), O_WRONLY_NONBLOCK);
    supervisor.release();
    // The supervisor keeps the socket open while this has the pipes, so a failure is no end of
    // file.
    boolean isReady = send(PRELUDE) && awaitStatus(START_LIMIT, this::hasFailed).isPresent();
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("the run was stopped");
    }
    if (!isReady) {
      return false;
    }
    OptionalInt init = supervisor.init();
    residue = Residue.baseline(processes, init, temporary).orElse(null);
    return init.isEmpty() || send("ipc='shm sem msg'\n");
  }

  private boolean hasFailed() {
    try {
      return supervisor.status().isPresent();
    } catch (IOException gone) {
      return true;
    }
  }

  /** The id of the shell; empty if it is unknown, and then the shell serves only one item. */
  public OptionalInt process() {
    return residue == null ? OptionalInt.empty() : OptionalInt.of(residue.shell());
  }

  /** Whether the shell still waits for an item. An idle shell writes only when it ends. */
  public boolean isIdle() {
    return poll(POLLIN, 0) == 0 && !hasFailed();
  }

  /**
   * Starts an item. The braces keep a script that is cut short from running. Each item opens the
   * pipes anew, so a flag such as {@code O_NONBLOCK} does not pass to the next one.
   *
   * @param directory where it starts, as it sees it
   */
  public void start(CommandScript item, String directory, boolean mergesErrors) throws IOException {
    String errors = mergesErrors ? "&1" : "/proc/self/fd/8";
    String script =
        """
        { status=137; [ -z "$signalled" ] || exit
        (cd %s || exit; unset OLDPWD; %s; become "$@") </dev/null >/proc/self/fd/6 2>%s 6>&- 8>&-
        report; }
        """
            .formatted(CommandScript.quote(directory), item.text(), errors);
    if (!send(script)) {
      throw new IOException("the shell in the sandbox did not take the command");
    }
  }

  /**
   * Waits a second at most for the item. If it returns a status, no process of the item is left,
   * the files have all its output, and the shell can take the next item. Otherwise the caller must
   * {@link #close} this, and wait for the supervisor.
   *
   * @param isStopped ends the wait early, as an interrupt does
   */
  public OptionalInt awaitCleanEnd(BooleanSupplier isStopped) throws IOException {
    // A shell that the item has killed sends nothing.
    OptionalInt status = awaitStatus(ITEM_LIMIT, () -> isStopped.getAsBoolean() || hasFailed());
    // The markers are on their way while the directories are looked at.
    boolean isClean =
        status.isPresent()
            && residue != null
            && !residue.hasProcesses()
            && sendMarkers()
            && !residue.hasChanges()
            && awaitMarker(supervisor.stdout())
            && awaitMarker(supervisor.stderr());
    return isClean ? status : OptionalInt.empty();
  }

  private OptionalInt awaitStatus(Duration limit, BooleanSupplier isStopped) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (poll(POLLIN, SLICE_MILLIS) == 0) {
      if (isOver(deadline) || isStopped.getAsBoolean()) {
        return OptionalInt.empty();
      }
    }
    return receive()
        .filter(line -> line.endsWith("\n"))
        .map(String::strip)
        .filter(line -> !line.isEmpty() && line.length() <= 3)
        .filter(line -> line.chars().allMatch(Character::isDigit))
        .map(line -> OptionalInt.of(Integer.parseInt(line)))
        .orElse(OptionalInt.empty());
  }

  private static boolean isOver(long deadline) {
    return System.nanoTime() - deadline > 0 || Thread.currentThread().isInterrupted();
  }

  private boolean sendMarkers() {
    try (Arena memory = Arena.ofConfined()) {
      long bytes = memory.allocateFrom(JAVA_BYTE, marker).address();
      for (int pipe : pipes) {
        // A pipe has a mode, which an item can change through /dev/stdout.
        Linux.call("fchmod", pipe, 0600);
        long deadline = System.nanoTime() + ITEM_LIMIT.toNanos();
        while (Linux.call("write", pipe, bytes, marker.length) != marker.length) {
          // The pipe is full, or its copy has ended.
          if (pipe < 0 || isOver(deadline) || poll(pipe, POLLOUT, SLICE_MILLIS) > POLLOUT) {
            return false;
          }
        }
      }
      return true;
    }
  }

  private boolean awaitMarker(Path output) throws IOException {
    long begun = System.nanoTime();
    while (!Supervisor.removeSuffix(output, marker)) {
      if (isOver(begun + ITEM_LIMIT.toNanos())) {
        return false;
      }
      LockSupport.parkNanos(Math.max(100_000, System.nanoTime() - begun));
    }
    return true;
  }

  private boolean send(String script) {
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment bytes = memory.allocateFrom(JAVA_BYTE, FileNames.toBytes(script));
      for (long sent = 0; ; ) {
        long left = bytes.byteSize() - sent;
        int taken = Linux.call("send", socket, bytes.address() + sent, left, MSG_DONTWAIT_NOSIGNAL);
        if (taken == left) {
          return true;
        }
        sent += Math.max(0, taken);
        if (isOver(deadline) || (poll(POLLOUT, SLICE_MILLIS) & POLLHUP) != 0) {
          return false;
        }
      }
    }
  }

  private Optional<String> receive() {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment bytes = memory.allocate(ANSWER_BYTES_MAX);
      int count =
          Linux.call("recv", socket, bytes.address(), ANSWER_BYTES_MAX, MSG_DONTWAIT_NOSIGNAL);
      return count <= 0
          ? Optional.empty()
          : Optional.of(new String(bytes.asSlice(0, count).toArray(JAVA_BYTE), US_ASCII));
    }
  }

  private int poll(int events, int millis) {
    return poll(socket, events, millis);
  }

  /** Returns the events that have occurred; 0 after the time. */
  private static int poll(int file, int events, int millis) {
    try (Arena memory = Arena.ofConfined()) {
      // A struct pollfd on a little-endian machine.
      MemorySegment request = memory.allocateFrom(JAVA_INT, file, events);
      Linux.call("poll", request.address(), 1, millis);
      return request.getAtIndex(JAVA_INT, 1) >>> 16;
    }
  }

  /** Lets the shell exit after its item, with the status of that item. Call it once. */
  @Override
  public void close() {
    for (int file : new int[] {socket, shellsEnd, pipes[0], pipes[1]}) {
      if (file >= 0) {
        Linux.call("close", file);
      }
    }
  }
}
