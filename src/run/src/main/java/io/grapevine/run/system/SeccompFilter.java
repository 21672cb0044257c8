package io.grapevine.run.system;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A list of system calls that fail in a sandbox, as a program of classic BPF.
 *
 * <p>A filter sees the number of a call and its arguments, but not the memory behind a pointer. So
 * it cannot tell the files of the run from those of the owner. That is why {@code chmod} and {@code
 * utimes} stay open at the level {@code restricted}: no build works without them.
 *
 * <p>A call fails with the error that programs expect from a system without the feature, so that
 * they fall back. For example, {@code cp -p} accepts a disk without extended attributes.
 */
public final class SeccompFilter {
  private static final int LOAD = 0x20;
  private static final int JUMP_IF_EQUAL = 0x15;
  private static final int JUMP_IF_AT_LEAST = 0x35;
  private static final int RETURN = 0x06;
  private static final int ALLOW = 0x7fff0000;
  private static final int FAIL = 0x00050000;

  // The offsets in struct seccomp_data.
  private static final int NUMBER = 0;
  private static final int ARCHITECTURE = 4;
  private static final int ARGUMENTS = 16;

  private static final int EPERM = 1;
  private static final int ENOSYS = 38;
  private static final int EOPNOTSUPP = 95;

  private static final int TIOCSTI = 0x5412;
  private static final int TIOCLINUX = 0x541C;
  private static final int AF_VSOCK = 40;

  /** Closes what namespaces do not separate. */
  public static final SeccompFilter ISOLATED = new Builder().closeSharedKernel().build();

  /** Also closes what Landlock does not handle. */
  public static final SeccompFilter RESTRICTED =
      new Builder().closeSharedKernel().closeOwner().build();

  /** Two integers for each instruction, as in {@code struct sock_filter}. */
  private final int[] program;

  private SeccompFilter(int[] program) {
    this.program = program;
  }

  /** Filters the calls of the calling thread, which must have given up new privileges. */
  void install() throws IOException {
    try (Arena memory = Arena.ofConfined()) {
      long instructions = memory.allocateFrom(JAVA_INT, program).address();
      MemorySegment header = memory.allocateFrom(JAVA_LONG, program.length / 2, instructions);
      Linux.require("prctl", /* PR_SET_SECCOMP */ 22, /* a filter */ 2, header.address());
    }
  }

  /**
   * System calls with their numbers on x86-64 and on Arm, where some do not exist. Calls of one
   * kind stand together, since rules name ranges.
   */
  private enum Call {
    ADD_KEY(248, 217),
    REQUEST_KEY(249, 218),
    KEYCTL(250, 219),
    SETRLIMIT(160, 164),
    PRLIMIT(302, 261),
    IOCTL(16, 29),
    SOCKET(41, 198),
    CLONE3(435, 435),
    IO_URING_SETUP(425, 425),
    SHMGET(29, 194),
    SHMAT(30, 196),
    SHMCTL(31, 195),
    SEMGET(64, 190),
    SEMOP(65, 193),
    SEMCTL(66, 191),
    SEMTIMEDOP(220, 192),
    MSGGET(68, 186),
    MSGSND(69, 189),
    MSGRCV(70, 188),
    MSGCTL(71, 187),
    MQ_OPEN(240, 180),
    MQ_UNLINK(241, 181),
    INOTIFY_INIT(253, -1),
    INOTIFY_INIT1(294, 26),
    FANOTIFY_INIT(300, 262),
    SETXATTR(188, 5),
    LSETXATTR(189, 6),
    FSETXATTR(190, 7),
    SETXATTRAT(463, 463),
    REMOVEXATTR(197, 14),
    LREMOVEXATTR(198, 15),
    FREMOVEXATTR(199, 16),
    REMOVEXATTRAT(466, 466),
    FILE_SETATTR(469, 469),
    CHOWN(92, -1),
    FCHOWN(93, 55),
    LCHOWN(94, -1),
    FCHOWNAT(260, 54);

    private final int number;

    Call(int x86, int arm) {
      number = Linux.IS_X86 ? x86 : arm;
    }
  }

  /** A comparison of 32 bits of {@code struct seccomp_data}. */
  private record Condition(int offset, int value, boolean isEqual) {
    static Condition is(int argument, int value) {
      return new Condition(ARGUMENTS + 8 * argument, value, true);
    }

    static Condition isNot(int argument, int value) {
      return new Condition(ARGUMENTS + 8 * argument, value, false);
    }
  }

  /** Collects rules. The first rule that matches a call decides, and without one it is allowed. */
  private static final class Builder {
    private final IntStream.Builder program = IntStream.builder();

    /** Calls of 32 bits and of x32 have other numbers, and would pass every rule. */
    Builder() {
      add(LOAD, 0, 0, ARCHITECTURE);
      add(JUMP_IF_EQUAL, 0, 2, Linux.IS_X86 ? 0xC000003E : 0xC00000B7);
      add(LOAD, 0, 0, NUMBER);
      add(JUMP_IF_AT_LEAST, 0, 1, 0x40000000);
      add(RETURN, 0, 0, FAIL | EPERM);
    }

    Builder closeSharedKernel() {
      failAll(ENOSYS, Call.ADD_KEY, Call.KEYCTL);
      // io_uring makes calls that no filter sees, and clone3 can leave the cgroup of the run.
      failAll(ENOSYS, Call.CLONE3, Call.IO_URING_SETUP);
      // These type into a terminal.
      fail(EPERM, Call.IOCTL, Condition.is(1, TIOCSTI));
      fail(EPERM, Call.IOCTL, Condition.is(1, TIOCLINUX));
      // These sockets lead to the host of a virtual machine, such as Windows for WSL.
      fail(EPERM, Call.SOCKET, Condition.is(0, AF_VSOCK));
      // This limit is the mark by which the peer finds the processes of the run.
      fail(EPERM, Call.SETRLIMIT, Condition.is(0, Linux.RLIMIT_LOCKS));
      failNewLimit(Condition.is(1, Linux.RLIMIT_LOCKS));
      return this;
    }

    Builder closeOwner() {
      failNewLimit(Condition.isNot(/* the process */ 0, /* the caller */ 0));
      failAll(ENOSYS, Call.SHMGET, Call.MQ_UNLINK);
      failAll(ENOSYS, Call.INOTIFY_INIT, Call.FANOTIFY_INIT);
      failAll(EOPNOTSUPP, Call.SETXATTR, Call.FILE_SETATTR);
      for (Call chown : EnumSet.range(Call.CHOWN, Call.FCHOWNAT)) {
        int user = chown == Call.FCHOWNAT ? 2 : 1;
        int group = user + 1;
        fail(EPERM, chown, Condition.isNot(user, -1), Condition.isNot(user, Linux.user()));
        fail(EPERM, chown, Condition.isNot(group, -1), Condition.isNot(group, Linux.group()));
        // The files of the run have these ids already, so the call succeeds without effect.
        fail(0, chown);
      }
      return this;
    }

    /** A call that only reads a limit has a null pointer, of which both halves are tested. */
    private void failNewLimit(Condition condition) {
      Condition low = Condition.isNot(2, 0);
      fail(EPERM, Call.PRLIMIT, condition, low);
      fail(EPERM, Call.PRLIMIT, condition, new Condition(low.offset() + 4, 0, false));
    }

    private void failAll(int error, Call first, Call last) {
      EnumSet.range(first, last).forEach(call -> fail(error, call));
    }

    /** Adds a rule that matches if all conditions hold. */
    private void fail(int error, Call call, Condition... further) {
      List<Condition> conditions = new ArrayList<>(List.of(further));
      conditions.addFirst(new Condition(NUMBER, call.number, true));
      int toNextRule = 2 * conditions.size() - 1;
      for (Condition condition : conditions) {
        add(LOAD, 0, 0, condition.offset());
        add(
            JUMP_IF_EQUAL,
            condition.isEqual() ? 0 : toNextRule,
            condition.isEqual() ? toNextRule : 0,
            condition.value());
        toNextRule -= 2;
      }
      add(RETURN, 0, 0, FAIL | error);
    }

    private void add(int operation, int skipIfTrue, int skipIfFalse, int operand) {
      program.add(operation | skipIfTrue << 16 | skipIfFalse << 24).add(operand);
    }

    SeccompFilter build() {
      add(RETURN, 0, 0, ALLOW);
      return new SeccompFilter(program.build().toArray());
    }
  }
}
