package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.HeldConnections;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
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
    return hold(isAbandoned -> service.await(job.id(), limit, isAbandoned).orElse(job), job);
  }

  /**
   * Like {@link #await}, until any of the jobs has finished.
   *
   * @return false at once if the client may hold no further connection
   */
  boolean awaitAny(List<JobId> ids, Duration limit) {
    Wait<Boolean> wait =
        isAbandoned -> {
          service.awaitAny(ids, limit, isAbandoned);
          return true;
        };
    return hold(wait, true).isPresent();
  }

  private interface Wait<T> {
    T run(BooleanSupplier isAbandoned) throws InterruptedException;
  }

  private <T> Optional<T> hold(Wait<T> wait, T ifInterrupted) {
    HttpServletRequest request =
        ((ServletRequestAttributes) RequestContextHolder.currentRequestAttributes()).getRequest();
    return connections
        .tryHold(new ApiClient(request))
        .map(
            held -> {
              try (held) {
                return wait.run(new ClientConnection(request)::isClosed);
              } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                return ifInterrupted;
              }
            });
  }
}
