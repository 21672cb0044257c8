package io.grapevine.rest.jobs;

import io.grapevine.coordination.JobReader;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.data.Bytes;
import io.grapevine.rest.ArgumentResolver;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.access.Access;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.http.server.ServletServerHttpRequest;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/**
 * Turns submissions into the arguments of controllers. The body of a job may have any size, so a
 * large one is streamed to disk. The store has its own copy by the time the job is accepted.
 */
@Configuration(proxyBeanMethods = false)
class SubmissionArguments {
  private final JobReader store;
  private final Spool spool;
  private final String clientHeader;

  /** A body of any size. Its files are deleted after the request. */
  record SpooledBody(Bytes bytes) {}

  SubmissionArguments(JobReader store, Spool spool, RestProperties properties) {
    this.store = store;
    this.spool = spool;
    this.clientHeader = properties.clientHeader();
  }

  @Bean
  ArgumentResolver<JobRequest> jobResolver(SubmissionReader reader) {
    return new ArgumentResolver<>(
        JobRequest.class,
        request -> {
          String key = idempotencyKey(request);
          return reader.job(receive(request).bytes(), client(request), key);
        });
  }

  @Bean
  ArgumentResolver<SpooledBody> spooledBodyResolver() {
    return new ArgumentResolver<>(SpooledBody.class, this::receive);
  }

  @Bean
  ArgumentResolver<SubmissionParameters> parametersResolver() {
    return new ArgumentResolver<>(
        SubmissionParameters.class,
        request ->
            new SubmissionParameters(
                request.getParameterMap(),
                request.getContentType(),
                client(request),
                idempotencyKey(request)));
  }

  private SpooledBody receive(HttpServletRequest request) throws Spool.FullException {
    String client = client(request);
    Spool.Scope files = spool.openFor(Access.shareOf(request), () -> store.bytesStoredBy(client));
    // The files are closed when the request ends, however it ends.
    RequestContextHolder.currentRequestAttributes()
        .registerDestructionCallback("spooledBody", files::close, RequestAttributes.SCOPE_REQUEST);
    try {
      long declared = request.getContentLengthLong();
      files.requireRoom(declared);
      Bytes body = files.read(request.getInputStream(), declared < 0 ? Long.MAX_VALUE : declared);
      return new SpooledBody(body);
    } catch (Spool.FullException full) {
      throw full;
    } catch (IOException broken) {
      throw new HttpMessageNotReadableException(
          "the body is broken", broken, new ServletServerHttpRequest(request));
    }
  }

  private String client(HttpServletRequest request) {
    return Parameters.client(request, clientHeader);
  }

  private static @Nullable String idempotencyKey(HttpServletRequest request) {
    return Parameters.idempotencyKey(Parameters.header(request, "Idempotency-Key"));
  }
}
