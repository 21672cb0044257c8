package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.grapevine.files.IoAction;
import io.grapevine.os.Kernel32;
import io.grapevine.run.console.RunInput;
import io.grapevine.run.system.Signal;
import io.grapevine.run.system.WindowsCommand;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One start of a command on Windows: its {@link JobObject}, and the threads that copy between its
 * pipes and the files of its supervisor. They block in native calls, so they are platform threads.
 * Each of them ends by itself when the processes of the job have ended.
 */
final class WindowsProcess implements RunInput.Pipe {
  private static final Logger LOG = LoggerFactory.getLogger(WindowsProcess.class);

  private static final int PIPE_BYTES = 64 << 10;
  private static final int PIECES_MAX = 16;
  private static final int INFINITE = -1;
  private static final int STATUS_CONTROL_C_EXIT = 0xC000013A;
  private static final int STATUS_ACCESS_VIOLATION = 0xC0000005;

  final JobObject job;
  final int id;

  private final Supervisor supervisor;
  private final boolean hasTerminal;
  private final List<Thread> reporters = new ArrayList<>();

  // Guarded by this.
  private final Queue<byte[]> input = new ArrayDeque<>();
  private boolean isInputOver;
  private long suspendedThread;

  /** The two ends of an anonymous pipe. */
  private record Pipe(long read, long write) {
    static Pipe create(List<Long> opened) throws IOException {
      try (Arena memory = Arena.ofConfined()) {
        MemorySegment ends = memory.allocate(JAVA_LONG, 2);
        Kernel32.require("CreatePipe", ends.address(), ends.address() + 8, 0, PIPE_BYTES);
        Pipe pipe = new Pipe(ends.get(JAVA_LONG, 0), ends.get(JAVA_LONG, 8));
        opened.addAll(List.of(pipe.read(), pipe.write()));
        return pipe;
      }
    }
  }

  /** Creates the process, which waits for {@link #resume}. */
  WindowsProcess(
      Supervisor supervisor, Supervisor.Launch launch, WindowsCommand command, Path directory)
      throws IOException {
    this.supervisor = supervisor;
    hasTerminal = launch.terminal().isPresent();
    job = new JobObject(launch.memoryBytes());
    List<Long> toClose = new ArrayList<>();
    try {
      Pipe in = Pipe.create(toClose);
      Pipe out = Pipe.create(toClose);
      Pipe errors = Pipe.create(toClose);
      // A child inherits that Ctrl+C is ignored, as it is in a peer that runs in the background.
      Kernel32.call("SetConsoleCtrlHandler", 0, 0);
      long stderr = launch.mergesErrors() ? out.write() : errors.write();
      JobObject.Created created =
          job.create(command, directory.toString(), List.of(in.read(), out.write(), stderr));
      toClose.removeAll(List.of(in.write(), out.read(), errors.read()));
      id = created.id();
      suspendedThread = created.thread();
      reporters.add(start("exit", () -> awaitExit(created.process())));
      reporters.add(start("stdout", () -> copy(out.read(), supervisor.stdout(), hasTerminal)));
      reporters.add(start("stderr", () -> copy(errors.read(), supervisor.stderr(), false)));
      start("stdin", () -> feed(in.write()));
    } catch (IOException refused) {
      job.close();
      throw refused;
    } finally {
      toClose.forEach(JobObject::closeHandle);
    }
  }

  private static Thread start(String name, IoAction work) {
    Runnable logged =
        () -> {
          try {
            work.run();
          } catch (IOException failed) {
            LOG.debug("The {} of a command was not passed on", name, failed);
          }
        };
    return Thread.ofPlatform().daemon().name("grapevine-command-" + name).start(logged);
  }

  /** Lets the process begin. Further calls do nothing. */
  synchronized void resume() {
    if (suspendedThread != 0) {
      Kernel32.call("ResumeThread", suspendedThread);
      JobObject.closeHandle(suspendedThread);
      suspendedThread = 0;
    }
  }

  /** Whether the exit status or the end of an output is yet to be reported. */
  boolean isAlive() {
    return reporters.stream().anyMatch(Thread::isAlive);
  }

  boolean hasExited() {
    return !reporters.getFirst().isAlive();
  }

  private void awaitExit(long process) throws IOException {
    int code;
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment result = memory.allocate(JAVA_INT);
      Kernel32.call("WaitForSingleObject", process, INFINITE);
      Kernel32.require("GetExitCodeProcess", process, result);
      code = result.get(JAVA_INT, 0);
    } finally {
      JobObject.closeHandle(process);
    }
    if (statusOf(code) != code && code != STATUS_CONTROL_C_EXIT) {
      supervisor.note("the exit code on Windows was %d (0x%<X).".formatted(code));
    }
    supervisor.report("exit " + statusOf(code));
  }

  /** An exit code has 32 bits on Windows and 8 elsewhere, and 256 must not become a success. */
  static int statusOf(int exitCode) {
    return switch (exitCode) {
      case STATUS_CONTROL_C_EXIT -> 130;
      case STATUS_ACCESS_VIOLATION -> 139;
      default -> exitCode >= 0 && exitCode <= 255 ? exitCode : 255;
    };
  }

  private void copy(long pipe, Path output, boolean isScreen) throws IOException {
    int status = 0;
    try (Arena memory = Arena.ofConfined();
        OutputStream file = new FileOutputStream(output.toFile(), true)) {
      MemorySegment buffer = memory.allocate(PIPE_BYTES);
      MemorySegment count = memory.allocate(JAVA_INT);
      while (Kernel32.call("ReadFile", pipe, buffer, PIPE_BYTES, count, 0).isTrue()) {
        byte[] bytes = buffer.asSlice(0, count.get(JAVA_INT, 0)).toArray(JAVA_BYTE);
        file.write(isScreen ? LineDiscipline.forScreen(bytes) : bytes);
      }
    } catch (IOException full) {
      status = 1;
    } finally {
      JobObject.closeHandle(pipe);
    }
    supervisor.report("copy " + status);
  }

  private void feed(long pipe) throws IOException {
    try (OutputStream command = new PipeOutput(pipe);
        OutputStream screen =
            hasTerminal
                ? new FileOutputStream(supervisor.stdout().toFile(), true)
                : OutputStream.nullOutputStream()) {
      LineDiscipline keys =
          new LineDiscipline(command, screen, () -> supervisor.signal(Signal.INT));
      for (byte[] piece = nextInput(); piece != null; piece = nextInput()) {
        if (hasTerminal) {
          keys.type(piece);
        } else {
          command.write(piece);
        }
      }
      keys.flush();
    }
  }

  /** Waits for input; null at its end. */
  private synchronized byte @Nullable [] nextInput() throws InterruptedIOException {
    try {
      while (input.isEmpty() && !isInputOver) {
        wait();
      }
    } catch (InterruptedException stopped) {
      throw new InterruptedIOException("the input was stopped");
    }
    notifyAll();
    return input.poll();
  }

  @Override
  public synchronized int offer(byte[] bytes, int offset, int length) {
    if (input.size() == PIECES_MAX) {
      return 0;
    }
    input.add(Arrays.copyOfRange(bytes, offset, offset + length));
    notifyAll();
    return length;
  }

  @Override
  @SuppressWarnings("WaitNotInLoop") // The caller tries again.
  public synchronized void awaitRoom() {
    try {
      if (input.size() == PIECES_MAX) {
        wait(1000);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public synchronized void end() {
    isInputOver = true;
    notifyAll();
  }

  /** The writing end of a pipe. It drops what comes after it is closed. */
  private static final class PipeOutput extends OutputStream {
    private long pipe;

    PipeOutput(long pipe) {
      this.pipe = pipe;
    }

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      if (pipe != 0) {
        try (Arena memory = Arena.ofConfined()) {
          long data = memory.allocateFrom(JAVA_BYTE, bytes).address() + offset;
          Kernel32.require("WriteFile", pipe, data, length, memory.allocate(JAVA_INT), 0);
        }
      }
    }

    @Override
    public void close() {
      if (pipe != 0) {
        JobObject.closeHandle(pipe);
        pipe = 0;
      }
    }
  }
}
