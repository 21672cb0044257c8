package io.grapevine.rest;

import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Describes each problem type at the URI given in the {@code type} field of error responses. */
@RestController
@RequestMapping(path = "/problems", produces = MediaType.APPLICATION_JSON_VALUE)
final class ProblemTypeController {

  @GetMapping("/{name}")
  @Requires(AccessLevel.READ)
  Kind find(@PathVariable("name") String name) {
    return ProblemType.ofSlug(name)
        .map(Kind::of)
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.NOT_FOUND,
                    "There is no such problem type. Use the type from an error response."));
  }

  record Kind(String type, String title, int status, String description) {
    static Kind of(ProblemType type) {
      return new Kind(type.uri(), type.title(), type.status(), type.description());
    }
  }
}
