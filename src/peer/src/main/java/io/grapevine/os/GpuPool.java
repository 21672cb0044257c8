package io.grapevine.os;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Hands out GPUs. A fraction shares one GPU with other fractions, and goes to the fullest that has
 * enough left (best fit), so that whole GPUs stay free. A larger amount gets whole GPUs.
 * Thread-safe.
 */
public final class GpuPool {
  private static final double ROUNDING = 1e-9;

  /** The share of each GPU that is taken, by its id. */
  private final Map<String, Double> taken = new LinkedHashMap<>();

  private final double size;

  /**
   * Creates a pool of these GPUs.
   *
   * @param held the shares that are taken for good, as {@link #taken} of another pool returns them
   */
  public GpuPool(List<NvidiaGpus.Device> devices, Map<String, Double> held) {
    devices.forEach(it -> taken.put(it.id(), held.getOrDefault(it.id(), 0.0)));
    double left = taken.values().stream().mapToDouble(it -> 1 - it).sum();
    size = Math.round(left * 1e6) / 1e6;
  }

  /** The GPUs that a job or a slot has taken. */
  public final class Lease implements AutoCloseable {
    private final List<String> ids;
    private final double share;

    private Lease(List<String> ids, double share) {
      this.ids = ids;
      this.share = share;
    }

    /** The value for {@link NvidiaGpus#VISIBLE}. */
    public String devices() {
      return String.join(",", ids);
    }

    @Override
    public void close() {
      add(ids, -share);
    }
  }

  /** Returns empty if too little is free, or what is free is spread over several GPUs. */
  public synchronized Optional<Lease> take(double amount) {
    double share = Math.min(amount, 1);
    long count = (long) Math.ceil(amount);
    List<String> ids =
        taken.entrySet().stream()
            .filter(it -> it.getValue() + share <= 1 + ROUNDING)
            .sorted(Comparator.comparingLong(it -> -Math.round(it.getValue() / ROUNDING)))
            .limit(count)
            .map(Map.Entry::getKey)
            .toList();
    if (ids.size() < count) {
      return Optional.empty();
    }
    add(ids, share);
    return Optional.of(new Lease(ids, share));
  }

  private synchronized void add(List<String> ids, double share) {
    ids.forEach(it -> taken.merge(it, share, Double::sum));
  }

  public synchronized Map<String, Double> taken() {
    return Map.copyOf(taken);
  }

  /** The number of GPUs, including those that are held. */
  public synchronized int devices() {
    return taken.size();
  }

  /** The number of GPUs that are not held for good. It may be a fraction. */
  public double size() {
    return size;
  }
}
