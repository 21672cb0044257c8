package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.Content;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Lets a client upload a file once, and refer to it in any number of jobs. */
@RestController
final class FileController {
  /**
   * The maximum number of concurrent file checks. With an S3 bucket, each check is a network
   * request.
   */
  private static final int MAX_CONCURRENT_CHECKS = 8;

  private static final String PATH = "/api/v1/files";
  private static final int MAX_DIGESTS = 1_000;
  private static final Pattern DIGEST = Pattern.compile("[0-9a-f]{64}");

  private final CoordinationService service;
  private final JobReader store;

  /** SHA-256 digests in lower-case hexadecimal. */
  record Digests(@NotNull(message = "is required") List<String> digests) implements RequestRecord {
    @Override
    public void check(Errors errors) {
      if (digests != null
          && (digests.size() > MAX_DIGESTS
              || !digests.stream().allMatch(it -> it != null && DIGEST.matcher(it).matches()))) {
        errors.add("must be at most 1000 digests of 64 lower-case hexadecimal digits", "digests");
      }
    }

    @Override
    public ProblemException refusal(List<PayloadError> errors) {
      return ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "The body must be an object with one field, digests, which is an array.",
          ValidationErrors.forResponse("", errors));
    }
  }

  FileController(CoordinationService service, JobReader store) {
    this.service = service;
    this.store = store;
  }

  /**
   * Returns the digests that the client must upload. A file counts as missing if it is stored only
   * for other clients.
   */
  @PostMapping(
      path = PATH + "/missing",
      consumes = MediaType.APPLICATION_JSON_VALUE,
      produces = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  Digests missing(@RequestBody Digests asked, SubmissionParameters caller) {
    return new Digests(
        asked.digests().stream()
            .gather(
                Gatherers.mapConcurrent(
                    MAX_CONCURRENT_CHECKS,
                    it -> Optional.of(it).filter(_ -> isMissing(caller.client(), new Digest(it)))))
            .flatMap(Optional::stream)
            .toList());
  }

  private boolean isMissing(String client, Digest digest) {
    return store
        .files()
        .ofClient(client, digest)
        .map(it -> store.files().isLost(digest, it.size()))
        .orElse(true);
  }

  @PutMapping(PATH + "/{digest}")
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void upload(@PathVariable Digest digest, Upload body) throws IOException {
    Blob file = body.bytes();
    if (!file.digest().equals(digest)) {
      throw Parameters.invalidParameter(
          "digest", "must be the SHA-256 of the body, which is " + file.digest());
    }
    service
        .upload(body.client(), file)
        .ifPresent(
            refusal -> {
              throw Submissions.refusal(refusal, Content.of(Content.BINARY, file), "");
            });
  }
}
