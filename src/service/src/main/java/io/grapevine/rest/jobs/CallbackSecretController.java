package io.grapevine.rest.jobs;

import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.http.CacheControl;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Shows a client the secret with which the callbacks of its own jobs are signed. */
@RestController
final class CallbackSecretController {
  private final Access access;
  private final Submissions submissions;

  CallbackSecretController(Access access, Submissions submissions) {
    this.access = access;
    this.submissions = submissions;
  }

  @GetMapping(path = "/api/v1/session/callback-secret", produces = MediaType.APPLICATION_JSON_VALUE)
  ResponseEntity<CallbackSecret> find(HttpServletRequest request) {
    return ResponseEntity.ok()
        .cacheControl(CacheControl.noStore())
        .body(new CallbackSecret(access.callbackSecret(submissions.client(request))));
  }

  record CallbackSecret(String secret) {}
}
