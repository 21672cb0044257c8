package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.HeldConnections;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.springframework.stereotype.Component;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Holds the current request open for {@code Prefer: wait}. */
@Component
record Waits(CoordinationService service, HeldConnections connections) {
  /**
   * Waits until the job has finished, the limit has passed or the client has disconnected.
   *
   * @return the job's state then, or empty at once if the client may hold no further connection
   */
  Optional<Job> await(Job job, Duration limit) {
    HttpServletRequest request =
        ((ServletRequestAttributes) RequestContextHolder.currentRequestAttributes()).getRequest();
    return connections
        .tryHold(new ApiClient(request))
        .map(
            held -> {
              try (held) {
                return service
                    .await(job.id(), limit, new ClientConnection(request)::isClosed)
                    .orElse(job);
              } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return job;
              }
            });
  }
}
