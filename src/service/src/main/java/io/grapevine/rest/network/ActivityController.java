package io.grapevine.rest.network;

import io.grapevine.coordination.Activity;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import java.util.List;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reports this requester's job statistics for each minute of the last hour. */
@RestController
final class ActivityController {
  private final CoordinationService service;

  record Minutes(List<Activity> items) {}

  ActivityController(CoordinationService service) {
    this.service = service;
  }

  @GetMapping(path = "/api/v1/activity", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.READ)
  Minutes activity() {
    return new Minutes(service.activity());
  }
}
