package io.grapevine.rest.network;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.grapevine.coordination.Activity;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.rest.replicas.Coverage;
import io.grapevine.rest.replicas.Replicas;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** The counts of the last hour, summed over all replicas for each minute. */
@RestController
final class ActivityController {
  private static final String PATH = "/api/v1/activity";

  /** More than the jobs of a minute can have waited, and far from an overflow of the sum. */
  private static final Duration WAITED_MAX = Duration.ofDays(1_000_000_000);

  private final CoordinationService service;
  private final Replicas replicas;

  record Minutes(List<Activity> items, @JsonUnwrapped Coverage coverage) {}

  ActivityController(CoordinationService service, Replicas replicas) {
    this.service = service;
    this.replicas = replicas;
    replicas.serve(PATH);
  }

  @GetMapping(path = PATH, produces = MediaType.APPLICATION_JSON_VALUE)
  Minutes activity(HttpServletRequest request) {
    Replicas.Gathered<Activity> others =
        replicas.ofProcesses(request, Activity.class, ActivityController::isValid);
    Map<Instant, Activity> sums = new TreeMap<>();
    Stream.concat(service.activity().stream(), others.items().stream())
        .forEach(one -> sums.merge(one.minute(), one, ActivityController::sum));
    return new Minutes(List.copyOf(sums.values()), others.coverage());
  }

  private static boolean isValid(Activity one) {
    return Stream.of(one.minute(), one.waited()).allMatch(Objects::nonNull)
        && Math.min(one.waiting(), Math.min(one.finished(), one.started())) >= 0
        && !one.waited().isNegative()
        && one.waited().compareTo(WAITED_MAX) < 0;
  }

  private static Activity sum(Activity a, Activity b) {
    return new Activity(
        a.minute(),
        a.waiting() + b.waiting(),
        a.finished() + b.finished(),
        a.started() + b.started(),
        a.waited().plus(b.waited()));
  }
}
