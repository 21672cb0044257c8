package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.DurationText;
import io.grapevine.job.Preferences;
import io.grapevine.job.Priority;
import io.grapevine.job.Requirement;
import io.grapevine.job.Requirements;
import io.grapevine.job.SelectionPolicy;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Labels;
import io.grapevine.rest.model.RequirementsView;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;

/**
 * The options of a job or batch. The schema of submissions has checked them; missing ones are null.
 */
record JobOptions(
    @Nullable String type,
    @Nullable String timeout,
    @Nullable SortedMap<String, String> labels,
    @Nullable Integer maxAttempts,
    @Nullable Delivery delivery,
    @Nullable RequirementsView requirements,
    @Nullable SelectionPolicy policy,
    @Nullable Priority priority,
    @Nullable Boolean hedged,
    @Nullable String attemptTimeout,
    @Nullable List<String> workers) {

  /**
   * The request as the scheduler knows it.
   *
   * @param errors what is wrong so far; gets what a schema cannot check
   * @return null if there are errors
   */
  @Nullable JobRequest toRequest(
      Content payload, String client, @Nullable String idempotencyKey, List<PayloadError> errors) {
    Duration limit = duration("/timeout", timeout, errors);
    Duration attemptLimit = duration("/attemptTimeout", attemptTimeout, errors);
    Set<PeerId> onlyWorkers = peers(errors);
    Requirements required = requirements(errors);
    SortedMap<String, String> jobLabels = labels == null ? Collections.emptySortedMap() : labels;
    jobLabels.forEach(
        (name, value) -> {
          if (!Labels.isValid(name, value)) {
            JsonPointer place = JsonPointer.empty().appendProperty("labels").appendProperty(name);
            errors.add(new PayloadError(place.toString(), Labels.RULE));
          }
        });
    boolean isHedged = hedged != null && hedged;
    if (isHedged && delivery == Delivery.AT_MOST_ONCE) {
      errors.add(
          new PayloadError(
              "/hedged", "must be false with AT_MOST_ONCE: a hedged job may run twice"));
    }
    if (type == null || !errors.isEmpty()) {
      return null;
    }
    return new JobRequest(
        new WorkType(type),
        payload,
        limit,
        jobLabels,
        maxAttempts,
        delivery == Delivery.AT_MOST_ONCE ? delivery : Delivery.AT_LEAST_ONCE,
        new Preferences(
            required,
            policy,
            priority == null ? Priority.NORMAL : priority,
            attemptLimit,
            isHedged,
            onlyWorkers),
        client,
        idempotencyKey);
  }

  private static @Nullable Duration duration(
      String pointer, @Nullable String text, List<PayloadError> errors) {
    if (text == null) {
      return null;
    }
    try {
      Duration duration = DurationText.parse(text);
      if (duration.isPositive()) {
        return duration;
      }
      errors.add(new PayloadError(pointer, "must be longer than zero, such as 30s"));
    } catch (DateTimeException noDuration) {
      errors.add(new PayloadError(pointer, "is incomplete or too long; use one such as 30s"));
    }
    return null;
  }

  private Set<PeerId> peers(List<PayloadError> errors) {
    Set<PeerId> peers = new TreeSet<>();
    List<String> texts = workers == null ? List.of() : workers;
    for (int i = 0; i < texts.size(); i++) {
      try {
        peers.add(PeerId.parse(texts.get(i)));
      } catch (IOException other) {
        errors.add(new PayloadError("/workers/" + i, "must be a peer id, as in /api/v1/workers"));
      }
    }
    return peers;
  }

  private Requirements requirements(List<PayloadError> errors) {
    if (requirements == null) {
      return Requirements.NONE;
    }
    try {
      return new Requirements(
          fitting("/requirements/hard/", requirements.hard(), errors),
          fitting("/requirements/soft/", requirements.soft(), errors));
    } catch (IllegalArgumentException tooMany) {
      errors.add(new PayloadError("/requirements", "are too many: " + tooMany.getMessage()));
      return Requirements.NONE;
    }
  }

  private static List<Requirement> fitting(
      String pointer, @Nullable List<RequirementsView.Item> items, List<PayloadError> errors) {
    List<Requirement> fitting = new ArrayList<>();
    List<RequirementsView.Item> all = items == null ? List.of() : items;
    for (int i = 0; i < all.size(); i++) {
      try {
        fitting.add(all.get(i).toRequirement());
      } catch (IllegalArgumentException unfit) {
        errors.add(new PayloadError(pointer + i, "does not fit: " + unfit.getMessage()));
      }
    }
    return fitting;
  }
}
