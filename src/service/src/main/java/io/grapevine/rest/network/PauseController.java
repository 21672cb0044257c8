package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.machine.MachinePause;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Pauses and resumes this machine's worker, so that its owner can use the machine for a while. */
@RestController
@RequestMapping(path = "/api/v1/pause", produces = MediaType.APPLICATION_JSON_VALUE)
final class PauseController {
  private final CoordinationService service;

  PauseController(CoordinationService service) {
    this.service = service;
  }

  @PutMapping
  @Requires(AccessLevel.ADMIN)
  PauseView pause(@RequestParam @Min(1) @Max(MachinePause.MAX_SECONDS) long seconds)
      throws IOException {
    Duration length = Duration.ofSeconds(seconds);
    return new PauseView(Instant.now().plus(length), service.pause(length));
  }

  @DeleteMapping
  @Requires(AccessLevel.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void end() throws IOException {
    int _ = service.pause(Duration.ZERO);
  }

  record PauseView(Instant until, int running) {}
}
