package io.grapevine.rest.model;

import io.swagger.v3.oas.annotations.media.Schema;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A page of a list. One record for each kind of item gives the contract its names. */
public final class Page {
  private static final String CURSOR = "The cursor for the next page; null on the last one.";

  private Page() {}

  @Schema(name = "JobPage", description = "Jobs, the newest first.")
  public record Jobs(
      List<JobView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}

  @Schema(name = "EventPage", description = "The history of a job so far, the oldest entry first.")
  public record Events(
      List<EventView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}

  @Schema(name = "WorkTypePage", description = "Work types in the order of their names.")
  public record WorkTypes(
      List<WorkTypeView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}

  @Schema(name = "WorkerPage", description = "Peers in the order of their ids.")
  public record Workers(
      List<WorkerView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}

  @Schema(name = "MemberPage", description = "Members, this peer first, then the connected ones.")
  public record Members(
      List<MemberView> items,
      @Schema(description = "Whether the network has a key. Invitations and removals need one.")
          boolean privateNetwork) {}

  @Schema(name = "ActivityPage", description = "Minutes, the oldest first.")
  public record Minutes(List<ActivityView> items) {}

  @Schema(name = "OutcomePage", description = "Outcomes, the latest first.")
  public record Outcomes(
      List<OutcomeView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}

  @Schema(name = "WorkTotalPage", description = "Sums of work, the longest run time first.")
  public record WorkTotals(
      List<WorkTotalView> items,
      @Schema(description = CURSOR) @Nullable String nextCursor,
      @Schema(
              description =
                  "Entries of the ledger that are not counted, since their receipts are not checked"
                      + " yet.")
          long unchecked) {}

  @Schema(name = "BatchPage", description = "Batches, the newest first.")
  public record Batches(
      List<BatchView> items, @Schema(description = CURSOR) @Nullable String nextCursor) {}
}
