package io.grapevine.rest.model;

import io.grapevine.coordination.Activity;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Instant;

/** One minute of a requester, as JSON. */
@Schema(name = "Activity", description = "What happened to the jobs of this peer in one minute.")
public record ActivityView(
    @Schema(description = "Beginning of the minute.") Instant minute,
    @Schema(description = "Most jobs and items of batches that waited at once.") int waiting,
    @Schema(description = "Jobs and items that ended, with any outcome.") int finished,
    @Schema(description = "Single jobs that got their first worker.") int started,
    @Schema(description = "How long these had waited, together.", pattern = Views.DURATION)
        String waited) {

  public static ActivityView of(Activity one) {
    return new ActivityView(
        one.minute(), one.waiting(), one.finished(), one.started(), one.waited().toString());
  }
}
