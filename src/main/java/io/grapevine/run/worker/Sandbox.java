package io.grapevine.run.worker;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * The files that a command may use, enforced by Landlock. A thread {@linkplain #enter enters} the
 * sandbox for good, and the programs that it starts inherit that. This needs no privilege.
 */
final class Sandbox implements AutoCloseable {
  private static final int CREATE_RULESET = 444;
  private static final int ADD_RULE = 445;
  private static final int RESTRICT_SELF = 446;
  private static final int O_PATH = 0x200000;

  /** The version of Landlock in this kernel; below 1 if it has none. */
  static final int VERSION = Linux.IS_HERE ? Linux.call("syscall", CREATE_RULESET, 0, 0, 1) : 0;

  /** Before this version (Linux 5.19) no file can move to another folder, which installers need. */
  static final int USABLE = 2;

  /** From this version on, signals and abstract sockets do not leave the sandbox. */
  static final int SCOPED = 6;

  /** From this version on, sockets in the file system are closed as well. */
  static final int COMPLETE = 9;

  private static final long EXECUTE = 1;
  private static final long WRITE_FILE = 1 << 1;
  private static final long READ_FILE = 1 << 2;
  private static final long READ_DIR = 1 << 3;
  private static final long TRUNCATE = 1 << 14;
  private static final long IOCTL = 1 << 15;
  private static final long READ = EXECUTE | READ_FILE | READ_DIR;
  private static final long OF_FILES = EXECUTE | WRITE_FILE | READ_FILE | TRUNCATE | IOCTL;

  /** All rights that this kernel knows. A right that the rule set does not name stays allowed. */
  private static final long ALL =
      (1L << (VERSION >= COMPLETE ? 17 : VERSION >= 5 ? 16 : VERSION >= 3 ? 15 : 14)) - 1;

  private final Arena memory = Arena.ofShared();
  private final List<Path> hidden;
  private final int rules;

  /**
   * Begins with no rights.
   *
   * @param hidden files and folders that stay closed even inside of a readable folder
   */
  Sandbox(List<Path> hidden) throws IOException {
    this.hidden = hidden.stream().map(Sandbox::real).toList();
    MemorySegment handled = memory.allocateFrom(JAVA_LONG, ALL, 0, VERSION >= SCOPED ? 3 : 0);
    rules = Linux.call("syscall", CREATE_RULESET, handled.address(), handled.byteSize(), 0);
    if (rules < 0) {
      memory.close();
      throw new IOException("the system refused to create a sandbox");
    }
  }

  /** The path without links; the path itself if it does not exist. */
  static Path real(Path path) {
    try {
      return path.toRealPath();
    } catch (IOException absent) {
      return path.toAbsolutePath().normalize();
    }
  }

  /** Allows reading below a path, except for what is hidden. Ignores a path that is missing. */
  void read(Path path) throws IOException {
    readReal(real(path));
  }

  private void readReal(Path real) throws IOException {
    if (hidden.stream().anyMatch(real::startsWith)) {
      return;
    }
    if (hidden.stream().noneMatch(secret -> secret.startsWith(real))) {
      allow(real, READ);
    } else if (Files.isReadable(real)) {
      // Landlock has no exceptions, so each neighbour of the secret gets a rule.
      try (DirectoryStream<Path> entries = Files.newDirectoryStream(real)) {
        for (Path entry : entries) {
          if (!Files.isSymbolicLink(entry)) {
            readReal(entry);
          }
        }
      }
    }
  }

  /** Allows everything below a path, also a hidden one. */
  void write(Path path) throws IOException {
    allow(path, ALL);
  }

  private void allow(Path path, long rights) throws IOException {
    int file = Linux.open(path, O_PATH);
    if (file < 0) {
      return;
    }
    try {
      MemorySegment rule = memory.allocate(12, 8);
      rule.set(JAVA_LONG, 0, Files.isDirectory(path) ? rights : rights & OF_FILES);
      rule.set(JAVA_INT, 8, file);
      Linux.require("syscall", ADD_RULE, rules, 1, rule.address(), 0);
    } finally {
      Linux.call("close", file);
    }
  }

  /** Restricts the calling thread until it ends. It must start no other thread. */
  void enter() throws IOException {
    int[] filter = limitsFilter();
    MemorySegment program =
        memory.allocateFrom(
            JAVA_LONG, filter.length / 2, memory.allocateFrom(JAVA_INT, filter).address());
    Linux.require("prctl", /* PR_SET_NO_NEW_PRIVS */ 38, 1);
    Linux.require("prctl", /* PR_SET_SECCOMP */ 22, /* a filter */ 2, program.address());
    Linux.require("syscall", RESTRICT_SELF, rules, 0);
  }

  /**
   * A seccomp filter for two things that Landlock allows: to change the {@linkplain Processes mark}
   * of the run, and to change the limits of other processes, such as the peer.
   */
  private static int[] limitsFilter() {
    int load = 0x20;
    int answer = 0x06;
    int[][] program = {
      /*  0 */ {load, 4}, // the instruction set
      /*  1 */ {ifEqual(1, 2, 17), Linux.IS_X86 ? 0xC000003E : 0xC00000B7},
      /*  2 */ {load, 0}, // the number of the call
      /*  3 */ {0x35 | (17 - 4) << 16, 0x40000000}, // calls of x32 are denied
      /*  4 */ {ifEqual(4, 5, 7), Linux.IS_X86 ? 160 : 164}, // setrlimit
      /*  5 */ {load, 16},
      /*  6 */ {ifEqual(6, 17, 16), Processes.RLIMIT_LOCKS},
      /*  7 */ {ifEqual(7, 8, 16), Linux.IS_X86 ? 302 : 261}, // prlimit
      /*  8 */ {load, 32}, // both halves of the pointer to a new limit
      /*  9 */ {ifEqual(9, 10, 12), 0},
      /* 10 */ {load, 36},
      /* 11 */ {ifEqual(11, 16, 12), 0},
      /* 12 */ {load, 16}, // the process
      /* 13 */ {ifEqual(13, 14, 17), 0},
      /* 14 */ {load, 24}, // the resource
      /* 15 */ {ifEqual(15, 17, 16), Processes.RLIMIT_LOCKS},
      /* 16 */ {answer, 0x7fff0000}, // allow
      /* 17 */ {answer, 0x00050001}, // deny with EPERM
    };
    return Arrays.stream(program).flatMapToInt(Arrays::stream).toArray();
  }

  private static int ifEqual(int line, int then, int otherwise) {
    return 0x15 | (then - line - 1) << 16 | (otherwise - line - 1) << 24;
  }

  @Override
  public void close() {
    Linux.call("close", rules);
    memory.close();
  }
}
