package io.grapevine.run.supervisor;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.grapevine.os.Kernel32;
import io.grapevine.run.system.WindowsCommand;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A job object of Windows, which holds all processes of one command. A process is in the job from
 * its creation, and so are its descendants: the job allows no breakaway. This peer has the only
 * handle, so Windows kills them all when the peer ends, however that happens.
 *
 * <p>Safe for use by many threads. After {@link #close} it behaves like an empty job.
 *
 * @see <a href="https://learn.microsoft.com/en-us/windows/win32/procthread/job-objects">Job
 *     Objects</a>
 */
public final class JobObject implements AutoCloseable {
  // The classes of information about a job.
  private static final int PROCESS_ID_LIST = 3;
  private static final int COMPLETION_PORT = 7;
  private static final int EXTENDED_LIMITS = 9;

  // The size, offsets and flags of JOBOBJECT_EXTENDED_LIMIT_INFORMATION.
  private static final int LIMITS_BYTES = 144;
  private static final int LIMIT_FLAGS = 16;
  private static final int JOB_MEMORY_LIMIT = 120;
  private static final int LIMIT_JOB_MEMORY = 0x200;
  private static final int LIMIT_DIE_ON_UNHANDLED_EXCEPTION = 0x400;
  private static final int LIMIT_KILL_ON_JOB_CLOSE = 0x2000;

  private static final int MESSAGE_JOB_MEMORY_LIMIT = 10;

  // The size, offsets and flags of STARTUPINFOEXW.
  private static final int STARTUP_BYTES = 112;
  private static final int STARTUP_FLAGS = 60;
  private static final int STANDARD_HANDLES = 80;
  private static final int ATTRIBUTE_LIST = 104;
  private static final int USE_STANDARD_HANDLES = 0x100;

  private static final int ATTRIBUTE_HANDLE_LIST = 0x20002;
  private static final int ATTRIBUTE_JOB_LIST = 0x2000D;

  private static final int CREATE_SUSPENDED = 0x4;
  private static final int CREATE_UNICODE_ENVIRONMENT = 0x400;
  private static final int BELOW_NORMAL_PRIORITY_CLASS = 0x4000;
  private static final int EXTENDED_STARTUPINFO_PRESENT = 0x80000;

  /** The command gets a console of its own, so that Ctrl+C can be sent to it alone. */
  private static final int CREATE_NO_WINDOW = 0x8000000;

  private static final int CREATION_FLAGS =
      CREATE_SUSPENDED
          | CREATE_UNICODE_ENVIRONMENT
          | BELOW_NORMAL_PRIORITY_CLASS
          | EXTENDED_STARTUPINFO_PRESENT
          | CREATE_NO_WINDOW;

  private static final int PROCESS_QUERY_LIMITED_INFORMATION = 0x1000;
  private static final int PROCESSES_MAX = 8192;

  /** A new process that is suspended. The caller must close both handles. */
  record Created(long process, long thread, int id) {}

  /** Windows has refused to create a process. */
  static final class StartException extends IOException {
    private static final long serialVersionUID = 1L;

    /** The result of {@code GetLastError}. */
    final int code;

    StartException(int code) {
      super("CreateProcess failed with Windows error " + code);
      this.code = code;
    }
  }

  private long job;

  /** The I/O completion port that learns when the job meets its limit; 0 without a limit. */
  private long port;

  private boolean hasMetLimit;

  /**
   * @param memoryBytes the most that all processes may commit together; 0 for no limit
   */
  public JobObject(long memoryBytes) throws IOException {
    job = createHandle("CreateJobObjectW", 0, 0);
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment limits = memory.allocate(LIMITS_BYTES, 8);
      // A crash must not wait for a click on a dialog.
      int flags = LIMIT_KILL_ON_JOB_CLOSE | LIMIT_DIE_ON_UNHANDLED_EXCEPTION;
      limits.set(JAVA_INT, LIMIT_FLAGS, memoryBytes > 0 ? flags | LIMIT_JOB_MEMORY : flags);
      limits.set(JAVA_LONG, JOB_MEMORY_LIMIT, memoryBytes);
      Kernel32.require("SetInformationJobObject", job, EXTENDED_LIMITS, limits, LIMITS_BYTES);
      if (memoryBytes > 0) {
        port = createHandle("CreateIoCompletionPort", /* no file */ -1, 0, 0, 1);
        long association = memory.allocateFrom(JAVA_LONG, 0, port).address();
        Kernel32.require("SetInformationJobObject", job, COMPLETION_PORT, association, 16);
      }
    } catch (IOException refused) {
      close();
      throw refused;
    }
  }

  private static long createHandle(String function, Object... arguments) throws IOException {
    Kernel32.Result result = Kernel32.call(function, arguments);
    if (result.value() == 0) {
      throw new IOException(function + " failed with Windows error " + result.lastError());
    }
    return result.value();
  }

  static void closeHandle(long handle) {
    Kernel32.call("CloseHandle", handle);
  }

  /**
   * Creates a process inside the job, in one step.
   *
   * @param streams the handles for stdin, stdout and stderr. It inherits no others
   */
  synchronized Created create(WindowsCommand command, String directory, List<Long> streams)
      throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment size = memory.allocate(JAVA_LONG);
      Kernel32.call("InitializeProcThreadAttributeList", 0, 2, 0, size);
      long attributes = memory.allocate(size.get(JAVA_LONG, 0), 16).address();
      Kernel32.require("InitializeProcThreadAttributeList", attributes, 2, 0, size);
      try {
        long[] inherited = streams.stream().distinct().mapToLong(Long::longValue).toArray();
        for (long handle : inherited) {
          Kernel32.require("SetHandleInformation", handle, /* HANDLE_FLAG_INHERIT */ 1, 1);
        }
        setAttribute(attributes, ATTRIBUTE_HANDLE_LIST, memory.allocateFrom(JAVA_LONG, inherited));
        setAttribute(attributes, ATTRIBUTE_JOB_LIST, memory.allocateFrom(JAVA_LONG, job));
        MemorySegment startup = memory.allocate(STARTUP_BYTES, 8);
        startup.set(JAVA_INT, 0, STARTUP_BYTES);
        startup.set(JAVA_INT, STARTUP_FLAGS, USE_STANDARD_HANDLES);
        for (int i = 0; i < streams.size(); i++) {
          startup.set(JAVA_LONG, STANDARD_HANDLES + 8L * i, streams.get(i));
        }
        startup.set(JAVA_LONG, ATTRIBUTE_LIST, attributes);
        MemorySegment created = memory.allocate(24, 8);
        Kernel32.Result result =
            Kernel32.call(
                "CreateProcessW",
                command.program().toString(),
                command.line(),
                0,
                0,
                /* inherit handles */ 1,
                CREATION_FLAGS,
                command.environment(),
                directory,
                startup,
                created);
        if (!result.isTrue()) {
          throw new StartException(result.lastError());
        }
        return new Created(
            created.get(JAVA_LONG, 0), created.get(JAVA_LONG, 8), created.get(JAVA_INT, 16));
      } finally {
        Kernel32.call("DeleteProcThreadAttributeList", attributes);
      }
    }
  }

  private static void setAttribute(long list, int attribute, MemorySegment value)
      throws IOException {
    Kernel32.require(
        "UpdateProcThreadAttribute", list, 0, attribute, value, value.byteSize(), 0, 0);
  }

  /** The ids of the processes, of which there may be more than are listed. */
  synchronized List<Integer> processes() {
    if (job == 0) {
      return List.of();
    }
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment list = memory.allocate(JAVA_LONG, 1L + PROCESSES_MAX);
      Kernel32.call("QueryInformationJobObject", job, PROCESS_ID_LIST, list, list.byteSize(), 0);
      return IntStream.rangeClosed(1, list.get(JAVA_INT, 4))
          .mapToObj(index -> (int) list.getAtIndex(JAVA_LONG, index))
          .toList();
    }
  }

  /** About the private memory that the processes have in RAM together. */
  long residentBytes() {
    long sum = 0;
    for (int id : processes()) {
      long process = Kernel32.call("OpenProcess", PROCESS_QUERY_LIMITED_INFORMATION, 0, id).value();
      if (process != 0) {
        try (Arena memory = Arena.ofConfined()) {
          MemorySegment counters = memory.allocate(72, 8);
          Kernel32.call("K32GetProcessMemoryInfo", process, counters, counters.byteSize());
          // The working set includes shared libraries, and the commit charge untouched pages.
          sum += Math.min(counters.get(JAVA_LONG, 16), counters.get(JAVA_LONG, 56));
        } finally {
          closeHandle(process);
        }
      }
    }
    return sum;
  }

  /** Whether an allocation has failed at the limit. It empties the port, so call it regularly. */
  public synchronized boolean hasMetMemoryLimit() {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment message = memory.allocate(JAVA_LONG, 3);
      long at = message.address();
      while (port != 0
          && Kernel32.call("GetQueuedCompletionStatus", port, at, at + 8, at + 16, 0).isTrue()) {
        hasMetLimit |= message.get(JAVA_INT, 0) == MESSAGE_JOB_MEMORY_LIMIT;
      }
    }
    return hasMetLimit;
  }

  /** Kills all processes, which then have this exit code. It does not wait for them. */
  synchronized void terminate(int exitCode) {
    if (job != 0) {
      Kernel32.call("TerminateJobObject", job, exitCode);
    }
  }

  /** Kills the processes that are left. */
  @Override
  public synchronized void close() {
    LongStream.of(job, port).filter(handle -> handle != 0).forEach(JobObject::closeHandle);
    job = 0;
    port = 0;
  }
}
