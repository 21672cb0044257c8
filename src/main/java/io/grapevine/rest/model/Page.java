package io.grapevine.rest.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A page of a list. One record for each kind of item gives the contract its names. */
public final class Page {

  private Page() {}

  public record Jobs(List<JobView> items, @Nullable String nextCursor) {}

  public record Events(List<EventView> items, @Nullable String nextCursor) {}

  public record WorkTypes(List<WorkTypeView> items, @Nullable String nextCursor) {}

  public record Workers(List<WorkerView> items, @Nullable String nextCursor) {}

  public record Outcomes(List<OutcomeView> items, @Nullable String nextCursor) {}

  public record WorkTotals(List<WorkTotalView> items, @Nullable String nextCursor) {}

  public record Batches(List<BatchView> items, @Nullable String nextCursor) {}
}
