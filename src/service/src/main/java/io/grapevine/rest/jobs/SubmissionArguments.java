package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.files.FileFolder;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.ArgumentResolver;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/**
 * Argument resolvers for job submissions. A job's request body may be of any size, so a large one
 * is streamed to disk.
 */
@Configuration(proxyBeanMethods = false)
class SubmissionArguments {
  private final CoordinationService service;
  private final JobReader store;
  private final FileFolder folder;

  SubmissionArguments(CoordinationService service, JobReader store, FileFolder folder) {
    this.service = service;
    this.store = store;
    this.folder = folder;
  }

  @Bean
  ArgumentResolver<JobRequest> jobResolver(SubmissionReader reader) {
    return new ArgumentResolver<>(
        JobRequest.class,
        request -> {
          String key = idempotencyKey(request);
          return reader.job(upload(request), key);
        });
  }

  @Bean
  ArgumentResolver<Upload> uploadResolver() {
    return new ArgumentResolver<>(Upload.class, this::upload);
  }

  @Bean
  ArgumentResolver<SubmissionParameters> parametersResolver() {
    return new ArgumentResolver<>(
        SubmissionParameters.class,
        request ->
            new SubmissionParameters(
                request.getParameterMap(), Parameters.client(request), idempotencyKey(request)));
  }

  private Upload upload(HttpServletRequest request) {
    // Reject an oversized job before the client uploads it. The body is slightly larger than the
    // payload, so allow for that overhead.
    long length = request.getContentLengthLong();
    if (service.refusalOfSize(length - length / 100 - Bytes.MAX_PIECE).isPresent()) {
      throw Submissions.refusal(
          service.refusalOfSize(length).orElseThrow(), JobRequest.PENDING_PAYLOAD, "");
    }
    String client = Parameters.client(request);
    FileFolder.Scope scope =
        folder.openFor(Access.accountOf(request), () -> store.bytesStoredBy(client));
    // Close the scope when the request ends, even if it fails.
    RequestContextHolder.currentRequestAttributes()
        .registerDestructionCallback("upload", scope::close, RequestAttributes.SCOPE_REQUEST);
    return new Upload(request, client, scope, store.files());
  }

  private static @Nullable String idempotencyKey(HttpServletRequest request) {
    return Parameters.idempotencyKey(Parameters.header(request, "Idempotency-Key"));
  }
}
