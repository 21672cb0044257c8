package io.grapevine.run.supervisor;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.run.console.OutputLog;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.folder.Folders;
import io.grapevine.run.system.Confinement;
import io.grapevine.run.system.Signal;
import io.grapevine.run.terminal.WindowSize;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Runs the commands of one {@code CommandSlot}, one at a time, and owns all their processes. This
 * is all that a run needs from an operating system; each {@link Runner} has a subclass.
 *
 * <p>On every system the output and the progress of a command are in the files of one folder:
 * {@code stdout}, {@code stderr} and {@code status}. The last one gets a line for each event:
 *
 * <pre>
 * group 4711     the command is about to begin, and can take signals
 * exit 3         it has ended with this status
 * copy 0         one of its two outputs has ended; not 0 if the disk did not take all of it
 * </pre>
 *
 * <p>The supervisor is a shell script, which the peer reaches through FIFOs in the folder: {@code
 * stdin} has the input, and {@code control} gets one line that starts the command and a second one
 * that ends its input. So it needs nothing of the peer's process, and a later peer can go on with
 * the same folder.
 *
 * <p>One thread starts and ends the commands. The channels of a run call the other methods from
 * their own threads.
 */
public abstract class Supervisor {
  /** Bytes of each output that are kept from its beginning. */
  public static final long HEAD = OutputLog.KEPT_BYTES;

  /** Bytes of each output that are kept before its end. */
  public static final long TAIL = 64L << 20;

  /** The exit status after SIGKILL. */
  public static final int KILLED = 137;

  /** The name of the file in which the supervisor reports. */
  public static final String STATUS = "status";

  /** The name of a symlink in the folder, which leads to the terminal if the command has one. */
  public static final String TERMINAL = "terminal";

  /** With this line the status file has its block, so that the others fit on a full disk. */
  private static final String FIRST_LINE = "start\n";

  private static final Pattern STATUS_LINE =
      Pattern.compile("(exit|copy|group|child-pid)(?:\":)? (\\d{1,9})[,\n]");
  private static final int STATUS_BYTES_MAX = 512;

  /** From the release until the command runs, which takes milliseconds on an idle machine. */
  private static final Duration START_LIMIT = Duration.ofSeconds(10);

  final Path folder;

  /** Unique on this machine, and not predictable by its other users. */
  public final String name;

  private volatile boolean isInputOver;

  /**
   * A program to start.
   *
   * @param wrapper as in {@code Sandbox.Entrance}
   * @param directory where the command starts, as it sees it
   * @param own all variables of the shell and the wrapper
   * @param mergesErrors whether stderr is the same pipe or terminal as stdout
   * @param memoryBytes the limit for a cgroup; 0 for none
   */
  public record Launch(
      List<String> wrapper,
      CommandScript command,
      String directory,
      Map<String, String> own,
      boolean hasInput,
      Optional<Terminal> terminal,
      boolean mergesErrors,
      long memoryBytes,
      Confinement confinement) {
    /** The wrapper that adds nothing but the session. */
    public static final List<String> NEW_SESSION = List.of("setsid");
  }

  /**
   * The pseudo-terminal of a command.
   *
   * @param hasErrors whether stderr goes there too, and not to an output of its own
   */
  public record Terminal(WindowSize size, boolean hasErrors) {}

  Supervisor(Path folder, long mark) {
    this.folder = folder;
    this.name = nameOf(mark);
  }

  /** A random number that tells the processes of one slot from all others. */
  public static long newMark() {
    return new SecureRandom().nextLong(1L << 40, 1L << 59);
  }

  public static String nameOf(long mark) {
    return "grapevine-" + mark;
  }

  /**
   * Prepares a command, which waits for {@link #release}. Its output is added to that of an earlier
   * one.
   *
   * @param launch its confinement is closed afterwards
   * @return the id of a process, with which a later peer finds the command; 0 if it has failed
   */
  public abstract int start(Launch launch) throws IOException;

  /** Writes to a FIFO without waiting, and returns the number of bytes that it took. */
  abstract int offer(String fifo, byte[] bytes, int offset, int length);

  /** Waits until a FIFO may have room, for a second at most. */
  abstract void awaitRoom(String fifo);

  /** Lets the command begin. */
  public void release() {
    offer("control", new byte[] {'\n'}, 0, 1);
  }

  /** The input of the command. */
  public RunInput.Pipe stdin() {
    return new Input();
  }

  /** Ends the input of the command. Further calls do no harm. */
  public void endInput() {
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

  /** It opens the FIFO for each call, since the command sees no end while any writer has it. */
  private final class Input implements RunInput.Pipe {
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
      } else {
        Supervisor.this.awaitRoom("stdin");
      }
    }

    @Override
    public void end() {
      endInput();
    }
  }

  /** Whether more lines may yet be added to the status. */
  public abstract boolean isAlive();

  /**
   * Sends a signal as a terminal does: to the command and its children in the foreground. Waits for
   * a command that is about to start.
   *
   * @return false if the command does not run
   */
  public abstract boolean signal(Signal signal);

  /** The ids of all processes of the command that run now, and of the supervisor's own. */
  public abstract List<Integer> members();

  /** Whether the processes together use more memory than this. */
  public abstract boolean usesMoreThan(long bytes);

  /** Whether the system has stopped the command at its limit for memory. */
  public boolean hasRunOutOfMemory() throws IOException {
    return false;
  }

  /** Does what is due once a second while the command runs. */
  public void maintain(OutputLog output) {}

  /** Moves one new process to these CPUs, on a system that has CPU affinity. */
  public void setAffinity(int process, BitSet cpus) {}

  /** Likewise for all processes. */
  public void setAffinity(BitSet cpus) {}

  /** Whether the command was started with a terminal. */
  public boolean hasTerminal() {
    return Files.isSymbolicLink(folder.resolve(TERMINAL));
  }

  /**
   * The terminal of the command.
   *
   * @param engine the program that runs the container; empty if the command has none
   */
  public abstract CommandTerminal terminal(String engine);

  /** The way to the ports on which the command listens. */
  public RunPorts ports(String job, List<Integer> ports, String engine) {
    return new LoopbackPorts(job, ports);
  }

  /**
   * Asks all processes to end, and kills those that are left after a time. Ignores interrupts.
   *
   * @return whether all have ended without being killed
   */
  public abstract boolean end(Duration grace);

  /** Removes what the slot has outside of its directories, after its processes have ended. */
  public void dispose() {
    removeLink(name);
  }

  /** Removes what a run with this {@linkplain #name name} may have left in {@code /tmp}. */
  public static void removeLink(String name) {
    boolean _ = link(name).toFile().delete();
  }

  public static Path link(String name) {
    return Path.of("/tmp", name);
  }

  /** Deletes the folder, whose files the channels of the run may still have open. */
  public void deleteFolder() {
    Folders.deleteOrWarn(folder);
  }

  /** Creates the outputs if they are missing, and begins a new status. */
  void createFiles() throws IOException {
    isInputOver = false;
    for (Path file : List.of(stdout(), stderr())) {
      Files.write(file, new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }
    Files.writeString(folder.resolve(STATUS), FIRST_LINE);
  }

  /** Adds lines to the status. */
  synchronized void report(String lines) throws IOException {
    try (OutputStream file = new FileOutputStream(folder.resolve(STATUS).toFile(), true)) {
      file.write((lines + "\n").getBytes(UTF_8));
    }
  }

  /**
   * Reports a command that cannot begin as a shell would: as its own failure, with the reason.
   *
   * @param status 127 if the program is missing, and 126 otherwise
   */
  void refuse(int status, String reason) throws IOException {
    note(reason);
    report("group 0\nexit " + status + "\ncopy 0\ncopy 0");
  }

  public Path stdout() {
    return folder.resolve("stdout");
  }

  public Path stderr() {
    return folder.resolve("stderr");
  }

  /** Waits for a command that is about to start. Returns false if it does not. */
  boolean awaitStart() throws IOException {
    long deadline = System.nanoTime() + START_LIMIT.toNanos();
    while (!hasEnteredSandbox()) {
      if (!isAlive() || System.nanoTime() - deadline > 0) {
        return false;
      }
      LockSupport.parkNanos(1_000_000);
    }
    return true;
  }

  /** Whether the wrapper has done its work. If not, an exit status is that of the wrapper. */
  public boolean hasEnteredSandbox() throws IOException {
    return statuses("group").findAny().isPresent();
  }

  /** The first line of the errors, which tells why a wrapper has failed. */
  public String firstError() throws IOException {
    try (InputStream errors = new FileInputStream(stderr().toFile())) {
      String text = new String(errors.readNBytes(STATUS_BYTES_MAX), UTF_8);
      return text.lines()
          .findFirst()
          .orElse("it ended without any output")
          .replaceFirst("\\.$", "");
    }
  }

  /** The exit status of the command, 128 and more after a signal; empty while it runs. */
  public OptionalInt status() throws IOException {
    return statuses("exit").findFirst();
  }

  /** Whether a part of an output could not be written. A killed copy is no sign of that. */
  public boolean hasLostOutput() throws IOException {
    return statuses("copy").anyMatch(status -> status != 0 && status != KILLED);
  }

  /** Whether both outputs have ended, and are written whole. */
  public boolean hasWholeOutput() throws IOException {
    return statuses("copy").filter(status -> status == 0).count() == 2;
  }

  IntStream statuses(String kind) throws IOException {
    try (InputStream file = new FileInputStream(folder.resolve(STATUS).toFile())) {
      byte[] bytes = new byte[STATUS_BYTES_MAX];
      return STATUS_LINE
          .matcher(new String(bytes, 0, Math.max(0, file.read(bytes)), UTF_8))
          .results()
          .filter(line -> line.group(1).equals(kind))
          .mapToInt(line -> Integer.parseInt(line.group(2)));
    }
  }

  /** The time since the command has ended; zero if it was killed together with its supervisor. */
  public Duration sinceEnd() throws IOException {
    if (status().isEmpty()) {
      return Duration.ZERO;
    }
    long millis = System.currentTimeMillis() - folder.resolve(STATUS).toFile().lastModified();
    return Duration.ofMillis(Math.max(0, millis));
  }

  /** Adds a line of Grapevine to the errors of the command. */
  public void note(String text) throws IOException {
    Files.writeString(stderr(), "grapevine: " + text + "\n", StandardOpenOption.APPEND);
  }

  /** Empties the files of the outputs. The copies append, so they go on at the beginning. */
  public void clearOutput() throws IOException {
    for (Path output : List.of(stdout(), stderr())) {
      if (output.toFile().length() > 0) {
        // After a truncation ext4 writes a file to the disk at its next close, so that is now.
        new FileOutputStream(output.toFile()).close();
      }
    }
  }

  /** Cuts some bytes off the end of an output, and returns whether it ended with them. */
  public static boolean removeSuffix(Path output, byte[] suffix) throws IOException {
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

  /** Copies the beginning and the end of an output, with a mark if something was between them. */
  public static void copy(Path output, long head, long tail, OutputStream to) throws IOException {
    try (SeekableByteChannel file = Files.newByteChannel(output)) {
      InputStream in = Channels.newInputStream(file);
      long middle = file.size() - head - tail;
      if (middle > 0) {
        for (long left = head; left > 0; left -= 1 << 16) {
          to.write(in.readNBytes((int) Math.min(left, 1 << 16)));
        }
        to.write("\ngrapevine: %s bytes are left out here\n".formatted(middle).getBytes(UTF_8));
        file.position(head + middle);
      }
      in.transferTo(to);
    }
  }
}
