package io.grapevine.run.worker;

import io.grapevine.run.system.Linux;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Divides the lent processors of this machine among the runs that are under way. The matching has
 * already made sure that their bookings fit; this class decides who may use the rest.
 *
 * <p>The bookings take the processors in the order of their arrival. A run that names no number
 * books one, and may also use all that are not booked. For example, of eight processors it has
 * eight while it is alone, and two while a run with {@code --cpus 6} is there. A run that names a
 * number is not confined, so the kernel moves it to the processors that the others have left.
 *
 * <p>The means is CPU affinity. Unlike a nice value it can be taken back without privileges, and
 * holds across sessions; unlike a cgroup it needs no delegation. It is also what {@code nproc},
 * Java, Go and Cargo read. A command can change its own affinity, so this is no security boundary.
 */
final class Processors {
  private static final Pattern ALLOWED = Pattern.compile("(?m)^Cpus_allowed:\\s*([0-9a-f,]+)$");

  private final BitSet allowed;
  private final List<Integer> cpus;
  private final int lent;
  private final List<Booking> bookings = new ArrayList<>();

  /**
   * @param allowed the CPUs that the peer may use, by the kernel's numbers
   * @param cpus those of them that runs may use
   * @param lent the number of processors that can be booked. It is less than that of the CPUs under
   *     a cgroup's quota, and more if the owner overbooks the machine
   */
  Processors(BitSet allowed, List<Integer> cpus, int lent) {
    this.allowed = allowed;
    this.cpus = List.copyOf(cpus);
    this.lent = lent;
  }

  /**
   * @param limit the setting {@code grapevine.worker.processors}; 0 for all
   * @param seed chooses the CPUs below a limit, so that not all peers of a machine take the first
   */
  static Processors ofThisMachine(int limit, int seed) {
    int available = Runtime.getRuntime().availableProcessors();
    Matcher line = ALLOWED.matcher(Linux.IS_HERE ? Linux.read(Path.of("/proc/self/status")) : "");
    BigInteger mask =
        line.find()
            ? new BigInteger(line.group(1).replace(",", ""), 16)
            : BigInteger.ONE.shiftLeft(available).subtract(BigInteger.ONE);
    BitSet allowed = new BitSet();
    IntStream.range(0, mask.bitLength()).filter(mask::testBit).forEach(allowed::set);
    List<Integer> cpus = new ArrayList<>(allowed.stream().boxed().toList());
    Collections.rotate(cpus, seed);
    boolean isLimited = limit > 0 && limit < available && limit < cpus.size();
    return new Processors(
        allowed, isLimited ? cpus.subList(0, limit) : cpus, limit > 0 ? limit : available);
  }

  /** The processors of one run. It has none until it books them. */
  final class Booking implements AutoCloseable {
    private OptionalInt named = OptionalInt.empty();
    private int sharers = 1;

    /**
     * Books processors until this is closed.
     *
     * @param named the number that the run has named, if any
     * @param sharers the number of runs that want the idle ones: the items of its sweep, or 1
     */
    Booking book(OptionalInt named, int sharers) {
      synchronized (Processors.this) {
        this.named = named;
        this.sharers = sharers;
        bookings.add(this);
        return this;
      }
    }

    /** The CPUs on which the run may be now; never empty. */
    BitSet affinity() {
      BitSet processors = usable();
      BitSet affinity = new BitSet();
      for (int i = 0; i < Math.max(lent, cpus.size()); i++) {
        if (processors.get(i % lent)) {
          affinity.set(cpus.get(i % cpus.size()));
        }
      }
      return affinity;
    }

    /** The affinity that a new process has by itself. */
    BitSet inheritedAffinity() {
      return (BitSet) allowed.clone();
    }

    /**
     * The number of threads that the command should start, for {@code OMP_NUM_THREADS}. It is empty
     * if the affinity says the same, since that stays true when other runs come and go.
     */
    OptionalInt threads() {
      synchronized (Processors.this) {
        if (named.isPresent()) {
          return named;
        }
        int unnamed = lent - bookings.stream().mapToInt(it -> it.named.orElse(0)).sum();
        int share = Math.clamp(unnamed / sharers, 1, usable().cardinality());
        return sharers > 1 || share < affinity().cardinality()
            ? OptionalInt.of(share)
            : OptionalInt.empty();
      }
    }

    /** Positions among the lent processors. They wrap around while a cancelled run still ends. */
    private BitSet usable() {
      BitSet usable = new BitSet();
      usable.set(0, lent);
      if (named.isPresent()) {
        return usable;
      }
      synchronized (Processors.this) {
        int next = 0;
        int own = 0;
        for (Booking booking : bookings) {
          own = booking == this ? next % lent : own;
          next += booking.named.orElse(1);
        }
        usable.clear(0, next);
        usable.set(own);
        return usable;
      }
    }

    @Override
    public void close() {
      synchronized (Processors.this) {
        bookings.remove(this);
      }
    }
  }
}
