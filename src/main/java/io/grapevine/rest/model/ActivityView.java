package io.grapevine.rest.model;

import io.grapevine.coordination.Activity;
import java.time.Instant;

/** One minute of a requester, as JSON. */
public record ActivityView(Instant minute, int waiting, int finished, int started, String waited) {

  public static ActivityView of(Activity one) {
    return new ActivityView(
        one.minute(), one.waiting(), one.finished(), one.started(), one.waited().toString());
  }
}
