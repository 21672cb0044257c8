package io.grapevine.worker;

import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The resources that one job occupies on this worker, according to its {@link Comparison#USES}
 * requirements.
 *
 * @param shares the fraction of each resource, by attribute name; 1 is the whole resource
 */
record ResourceShares(Map<String, Double> shares) {
  private static final String PROCESSORS = "cpus";
  private static final String MEMORY = "memory-mb";
  private static final double ROUNDING = 1e-9;

  /**
   * Computes the needs of a job. If it requests processors but no memory, it is charged the same
   * fraction of the memory.
   */
  static ResourceShares of(List<Requirement> requirements, Attributes attributes) {
    Map<String, Double> shares = new TreeMap<>();
    for (Requirement each : requirements) {
      if (each.comparison() == Comparison.USES && each.isMetBy(attributes)) {
        double all = Double.parseDouble(attributes.find(each.attribute()).orElseThrow());
        shares.merge(each.attribute(), Double.parseDouble(each.value()) / all, Math::max);
      }
    }
    Double processors = shares.get(PROCESSORS);
    if (processors != null) {
      shares.putIfAbsent(MEMORY, processors);
    }
    return new ResourceShares(shares);
  }

  boolean isEmpty() {
    return shares.isEmpty();
  }

  /**
   * The largest share, by which requesters are compared (Ghodsi et al., "Dominant Resource
   * Fairness", 2011); 0 without needs.
   */
  double dominantShare() {
    return shares.values().stream().mapToDouble(share -> share).max().orElse(0);
  }

  /** Whether these needs and the other needs have a resource in common. */
  boolean overlaps(ResourceShares other) {
    return !isEmpty() && shares.keySet().stream().anyMatch(other.shares::containsKey);
  }

  /**
   * Returns how many more jobs with these needs fit, given the resources used by the slots of
   * {@code holders}.
   */
  int jobsThatFit(Collection<Demand> holders) {
    int jobs = Integer.MAX_VALUE;
    for (String resource : shares.keySet()) {
      jobs = Math.min(jobs, jobsThatFit(resource, holders));
    }
    return jobs;
  }

  /**
   * Whether a job with these needs does not fit because it lacks a resource that {@code other} also
   * uses.
   */
  boolean lacksAnyOf(ResourceShares other, Collection<Demand> holders) {
    return shares.keySet().stream()
        .anyMatch(
            resource -> other.shares.containsKey(resource) && jobsThatFit(resource, holders) == 0);
  }

  private int jobsThatFit(String resource, Collection<Demand> holders) {
    double free = 1 + ROUNDING;
    for (Demand holder : holders) {
      free -= holder.slots() * holder.needs.shares.getOrDefault(resource, 0.0);
    }
    return (int) Math.max(0, free / shares.getOrDefault(resource, 1.0));
  }
}
