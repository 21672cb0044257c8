package io.grapevine.run.system;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A ruleset of Landlock, the access control that a Linux process can put on itself. It denies all
 * that it handles, except below the paths that are allowed.
 *
 * @see <a href="https://docs.kernel.org/userspace-api/landlock.html">Landlock</a>
 */
public final class Landlock implements AutoCloseable {
  private static final int CREATE_RULESET = 444;
  private static final int ADD_RULE = 445;
  private static final int RESTRICT_SELF = 446;
  private static final int O_PATH = 0x200000;

  /** The ABI version of Landlock in this kernel; below 1 if it has none. */
  public static final int VERSION =
      Linux.IS_HERE ? Linux.call("syscall", CREATE_RULESET, 0, 0, 1) : 0;

  /** Before this version (Linux 5.19) no file can move to another folder, which installers need. */
  public static final int USABLE = 2;

  /** From this version on (Linux 6.2), a closed file cannot be truncated. */
  static final int CLOSES_TRUNCATION = 3;

  /** From this version on (Linux 6.12), signals and abstract sockets do not leave the sandbox. */
  public static final int SCOPED = 6;

  /** From this version on, sockets in the file system are closed as well. */
  public static final int CLOSES_SOCKETS = 9;

  private static final long EXECUTE = 1;
  private static final long WRITE_FILE = 1 << 1;
  private static final long READ_FILE = 1 << 2;
  private static final long READ_DIR = 1 << 3;
  private static final long TRUNCATE = 1 << 14;
  private static final long IOCTL = 1 << 15;
  private static final long READ = EXECUTE | READ_FILE | READ_DIR;
  private static final long OF_FILES = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | IOCTL;

  /** All rights that this kernel knows. A right that the ruleset does not name stays allowed. */
  private static final long ALL =
      (1L
              << (VERSION >= CLOSES_SOCKETS
                  ? 17
                  : VERSION >= 5 ? 16 : VERSION >= CLOSES_TRUNCATION ? 15 : 14))
          - 1;

  private static final long SCOPE_ABSTRACT_SOCKETS = 1;
  private static final long SCOPE_SIGNALS = 2;

  private final int ruleset;

  private Landlock(long rights, long scopes) throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment handled = memory.allocateFrom(JAVA_LONG, rights, 0, scopes);
      ruleset = Linux.call("syscall", CREATE_RULESET, handled.address(), handled.byteSize(), 0);
    }
    if (ruleset < 0) {
      throw new IOException("the system refused to create a ruleset of Landlock");
    }
  }

  /** Closes all that this kernel can close. */
  public static Landlock closingEverything() throws IOException {
    return new Landlock(ALL, VERSION >= SCOPED ? SCOPE_ABSTRACT_SOCKETS | SCOPE_SIGNALS : 0);
  }

  /**
   * Closes only the abstract sockets of others, so mounts remain possible. Needs {@link #SCOPED}.
   */
  public static Landlock closingAbstractSockets() throws IOException {
    return new Landlock(0, SCOPE_ABSTRACT_SOCKETS);
  }

  /** Allows reading and executing below a path. Ignores a path that is missing. */
  public void allowReading(Path path) throws IOException {
    allow(path, READ);
  }

  /** Allows everything below a path. Ignores a path that is missing. */
  public void allowWriting(Path path) throws IOException {
    allow(path, ALL);
  }

  private void allow(Path path, long rights) throws IOException {
    int file = Linux.open(path, O_PATH);
    if (file < 0) {
      return;
    }
    try (Arena memory = Arena.ofConfined()) {
      MemorySegment rule = memory.allocate(12, 8);
      rule.set(JAVA_LONG, 0, Files.isDirectory(path) ? rights : rights & OF_FILES);
      rule.set(JAVA_INT, 8, file);
      Linux.require("syscall", ADD_RULE, ruleset, /* a path */ 1, rule.address(), 0);
    } finally {
      Linux.call("close", file);
    }
  }

  /** Restricts the calling thread. */
  void enforce() throws IOException {
    Linux.require("syscall", RESTRICT_SELF, ruleset, 0);
  }

  @Override
  public void close() {
    Linux.call("close", ruleset);
  }
}
