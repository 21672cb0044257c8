package io.grapevine.rest.jobs;

import io.grapevine.rest.ApiClient;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import org.springframework.http.CacheControl;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Returns the secret that signs the calling client's callbacks. */
@RestController
final class CallbackSecretController {
  private final Access access;

  CallbackSecretController(Access access) {
    this.access = access;
  }

  @GetMapping(path = "/api/v1/session/callback-secret", produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<CallbackSecret> find(ApiClient client) {
    return ResponseEntity.ok()
        .cacheControl(CacheControl.noStore())
        .body(new CallbackSecret(access.callbackSecret(client.name())));
  }

  record CallbackSecret(String secret) {}
}
