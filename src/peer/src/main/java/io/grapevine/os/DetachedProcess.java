package io.grapevine.os;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.List;

/**
 * Starts a process on Windows that outlives the window of this one. A child of {@link
 * ProcessBuilder} stays in this process's job object, which an SSH session or an editor closes.
 */
public final class DetachedProcess {
  private static final int CREATE_NEW_PROCESS_GROUP = 0x200;
  private static final int CREATE_BREAKAWAY_FROM_JOB = 0x1000000;
  private static final int CREATE_NO_WINDOW = 0x8000000;
  private static final int STARTUPINFOW_SIZE = 104;
  private static final int PROCESS_INFORMATION_SIZE = 24;

  private DetachedProcess() {}

  /**
   * Starts a program with the environment of this process, a hidden console of its own, and none of
   * this process's handles. If the job object allows no breakaway, the process stays in it.
   *
   * @param directory its working directory, which cannot be deleted while it runs
   */
  public static void start(List<String> command, Path directory) throws IOException {
    int flags = CREATE_NO_WINDOW | CREATE_NEW_PROCESS_GROUP;
    try {
      start(command, directory, flags | CREATE_BREAKAWAY_FROM_JOB);
    } catch (IOException confined) {
      start(command, directory, flags);
    }
  }

  private static void start(List<String> command, Path directory, int flags) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment startup = arena.allocate(STARTUPINFOW_SIZE, Long.BYTES);
      startup.set(JAVA_INT, 0, STARTUPINFOW_SIZE);
      MemorySegment handles = arena.allocate(PROCESS_INFORMATION_SIZE, Long.BYTES);
      String line = WindowsCommandLine.join(command);
      Kernel32.require(
          "CreateProcessW", 0, line, 0, 0, 0, flags, 0, directory.toString(), startup, handles);
      Kernel32.require("CloseHandle", handles.getAtIndex(JAVA_LONG, 0));
      Kernel32.require("CloseHandle", handles.getAtIndex(JAVA_LONG, 1));
    }
  }
}
