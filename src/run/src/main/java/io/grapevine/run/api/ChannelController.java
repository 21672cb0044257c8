package io.grapevine.run.api;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JournalReader;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Job;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.jobs.JobGate;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.job.JobWatch;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import jakarta.websocket.DeploymentException;
import jakarta.websocket.Endpoint;
import jakarta.websocket.Extension;
import jakarta.websocket.server.ServerContainer;
import jakarta.websocket.server.ServerEndpointConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestAttribute;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * Opens a channel of a running job as a WebSocket. The handshake is an ordinary call, so the keys,
 * the rights and the checks of {@code Host} and {@code Origin} apply to it as to any other.
 */
@RestController
final class ChannelController {
  /**
   * Open WebSockets of this peer. Each has two buffers of 64 KiB. A pool of Python workers takes up
   * to 256, and must leave room for other pools and for commands.
   */
  private static final int OPEN_MAX = 1024;

  /** How long a call waits for a job that has not started. */
  private static final Duration START_WAIT = Duration.ofSeconds(10);

  private final JournalReader journal;
  private final PeerNames names;
  private final RequestWatches watches;
  private final JobChannels channels;
  private final Semaphore sockets = new Semaphore(OPEN_MAX);

  ChannelController(
      JournalReader journal, PeerNames names, RequestWatches watches, JobChannels channels) {
    this.watches = watches;
    this.journal = journal;
    this.names = names;
    this.channels = channels;
  }

  @GetMapping("/api/v1/jobs/{id}/channel")
  void open(
      @PathVariable String id,
      @RequestParam String name,
      @RequestAttribute(JobGate.CALLER) Caller caller,
      HttpServletRequest request,
      HttpServletResponse response)
      throws IOException, InterruptedException {
    if (!JobChannel.NAME.matcher(name).matches()) {
      throw Parameters.wrong("name", "must be a kind and an optional argument, as in port/6006");
    }
    JobWatch watch = watches.open(Parameters.jobId(id));
    ChannelSocket socket = null;
    try {
      requireAllowed(watch.get(), caller, request);
      Job.Attempt attempt = awaitAttempt(watch);
      socket = connect(watch, attempt, name);
      response.setIntHeader(ConsoleController.ATTEMPT, attempt.id().number());
    } finally {
      if (socket == null) {
        watch.close();
      }
    }
    upgrade(request, response, socket);
  }

  /** The socket closes the watch when it ends. */
  private ChannelSocket connect(JobWatch watch, Job.Attempt attempt, String name) {
    if (!sockets.tryAcquire()) {
      throw ProblemException.temporary(
          ProblemType.TOO_MANY_STREAMS, "This peer has too many open channels. Close some.");
    }
    Runnable onEnd =
        () -> {
          watch.close();
          sockets.release();
        };
    try {
      JobChannel channel = watch.open(channels, attempt, name);
      return new ChannelSocket(
          channel,
          broken -> watch.isAborted() ? JobWatch.stopping() : explain(attempt, broken),
          onEnd);
    } catch (IOException refused) {
      sockets.release();
      throw explain(attempt, refused);
    } catch (RuntimeException failed) {
      sockets.release();
      throw failed;
    }
  }

  private void requireAllowed(Job job, Caller caller, HttpServletRequest request) {
    // The worker accepts channels from the requester only, and peers forward no WebSocket.
    if (Access.isForwarded(request) || !job.requester().equals(names.self())) {
      throw ProblemException.of(
          ProblemType.CHANNEL_REFUSED,
          "Only the peer that has the job opens its channels. Connect to %s."
              .formatted(names.label(job.requester())));
    }
    if (!caller.mayDirect(job.spec())) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING, "Only the client that submitted a job may open its channels.");
    }
    if (!"websocket".equalsIgnoreCase(request.getHeader("Upgrade"))) {
      throw ProblemException.of(
          ProblemType.CHANNEL_REFUSED, "A channel is a WebSocket. Use a WebSocket client.");
    }
  }

  private static Job.Attempt awaitAttempt(JobWatch watch) throws InterruptedException {
    long deadline = System.nanoTime() + START_WAIT.toNanos();
    while (deadline - System.nanoTime() > 0) {
      Job job = watch.get();
      Job.Attempt attempt = JobWatch.current(job);
      if (job.status().isFinal()) {
        throw over();
      } else if (attempt != null) {
        return attempt;
      }
      watch.pause();
    }
    throw ProblemException.temporary(
        ProblemType.PEER_UNREACHABLE, "The job waits for a worker. Retry when it runs.");
  }

  private ProblemException explain(Job.Attempt attempt, IOException failure) {
    String reason = String.valueOf(failure.getMessage());
    if (failure instanceof ChannelException refusal && !refusal.isTemporary()) {
      return ProblemException.of(ProblemType.CHANNEL_REFUSED, reason);
    }
    if (journal.find(attempt.id().job()).filter(job -> job.status().isFinal()).isPresent()) {
      return over();
    }
    return ProblemException.temporary(
        ProblemType.PEER_UNREACHABLE,
        failure instanceof ChannelException
            ? reason
            : "The connection to the worker %s is lost.".formatted(names.label(attempt.worker())));
  }

  private static ProblemException over() {
    return ProblemException.of(ProblemType.JOB_FINISHED, "The job is over.");
  }

  private static void upgrade(
      HttpServletRequest request, HttpServletResponse response, ChannelSocket socket)
      throws IOException {
    var configurator =
        new ServerEndpointConfig.Configurator() {
          @Override
          public <T> T getEndpointInstance(Class<T> type) {
            return type.cast(socket);
          }

          // Compression would cost more than it saves on loopback.
          @Override
          public List<Extension> getNegotiatedExtensions(
              List<Extension> installed, List<Extension> requested) {
            return List.of();
          }
        };
    var container =
        (ServerContainer) request.getServletContext().getAttribute(ServerContainer.class.getName());
    try {
      container.upgradeHttpToWebSocket(
          ChannelUpgrade.of(request, socket),
          response,
          ServerEndpointConfig.Builder.create(Endpoint.class, "/")
              .configurator(configurator)
              .build(),
          Map.of());
    } catch (DeploymentException unusable) {
      throw new IllegalStateException("the WebSocket cannot be opened", unusable);
    } finally {
      if (response.getStatus() != HttpServletResponse.SC_SWITCHING_PROTOCOLS) {
        socket.end();
      }
    }
  }
}
