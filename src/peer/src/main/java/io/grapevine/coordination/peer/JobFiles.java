package io.grapevine.coordination.peer;

import static io.grapevine.limits.Comparables.min;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.files.DiskException;
import io.grapevine.files.FileExchange;
import io.grapevine.files.FileExchange.Listener;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.TreeNames;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the trees of files that jobs name. A requester shares those of a payload with the job's
 * workers and heirs until the job is over. A worker shares those of a result with its requester
 * until it is acknowledged, and the requester fetches them before that. So the files of a job that
 * has a result are at its requester, and a transfer that breaks is continued as the delivery of any
 * result is. Safe for use by many threads.
 */
public final class JobFiles {
  private static final Logger LOG = LoggerFactory.getLogger(JobFiles.class);

  /** After this time the files of a result are removed when the store needs their space. */
  private static final Duration KEPT_MAX = Duration.ofDays(7);

  private static final Duration DISK_RETRY = Duration.ofSeconds(5);
  private static final int ERRORS_MAX = 20;

  private final PeerId self;
  private final FileExchange exchange;
  private final WorkCatalog catalog;
  private final Duration keptFor;
  private final Set<JobId> payloads = ConcurrentHashMap.newKeySet();
  private final Map<Assignment, Set<BlobId>> results = new ConcurrentHashMap<>();

  /**
   * @param keptFor how long finished jobs are kept
   */
  public JobFiles(PeerId self, FileExchange exchange, WorkCatalog catalog, Duration keptFor) {
    this.self = self;
    this.exchange = exchange;
    this.catalog = catalog;
    this.keptFor = min(keptFor, KEPT_MAX);
  }

  private Map<BlobId, String> trees(WorkType type, Content content) {
    return TreeNames.in(content, catalog.files(type));
  }

  /** Whether jobs of this type can name trees. */
  boolean mayHaveTrees(WorkType type) {
    return !catalog.files(type).isEmpty();
  }

  // The requester

  /** Refuses files in a job that may wait in the store, since no requester would keep them. */
  Optional<Submission> refusalOfScheduled(JobRequest request, String option) {
    return trees(request.type(), request.payload()).isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Submission.OutOfRange(
                option,
                "cannot be used with a payload that names files; submit the job when it is due"));
  }

  /** Syncs the trees that a request names, and refuses it if this peer lacks one. */
  Optional<Submission> refusal(JobRequest request) {
    Map<BlobId, String> trees = trees(request.type(), request.payload());
    if (trees.isEmpty()) {
      return Optional.empty();
    }
    try {
      exchange.store().sync();
    } catch (IOException failed) {
      LOG.warn("a job is refused, since its files cannot be stored. {}", failed.getMessage());
      return Optional.of(
          new Submission.NotAccepting(String.valueOf(failed.getMessage()), DISK_RETRY));
    }
    List<PayloadError> errors =
        trees.entrySet().stream()
            .filter(tree -> !exchange.store().hasTree(tree.getKey()))
            .limit(ERRORS_MAX)
            .map(
                tree ->
                    new PayloadError(
                        tree.getValue(),
                        "names files that this peer lacks, or has removed as damaged;"
                            + " upload them first, or start the run again"))
            .toList();
    return errors.isEmpty() ? Optional.empty() : Optional.of(new Submission.InvalidPayload(errors));
  }

  /** Shares the trees of a job until {@link #release(JobId)}. Those of a share are its batch's. */
  void share(JobSpec job) {
    if (job.batch() == null || job.isBatch()) {
      for (BlobId tree : trees(job.type(), job.payload()).keySet()) {
        payloads.add(job.id());
        exchange.shareTree(job.id(), tree);
      }
    }
  }

  /** Lets a worker fetch the trees of a job, or of the batch that it is a share of. */
  void allow(JobSpec job, PeerId worker) {
    JobId whole = Objects.requireNonNullElse(job.batch(), job.id());
    if (payloads.contains(whole)) {
      exchange.allow(whole, worker);
    }
  }

  /**
   * Fetches the trees of a dead requester's job, whose workers may have them. Without them it
   * fails.
   */
  void takeOver(List<JobEvent> history) {
    Job job = Job.of(history);
    Map<PeerId, Digest> tickets = new HashMap<>();
    for (JobEvent event : history) {
      if (event instanceof JobEvent.Awarded award) {
        tickets.put(award.worker(), ticket(award.attempt(), award.reservation()));
      }
    }
    // The store keeps the trees long enough for share().
    Object owner = new Object();
    try {
      for (BlobId tree : trees(job.spec().type(), job.spec().payload()).keySet()) {
        exchange.fetchWithTickets(owner, tree, tickets);
      }
    } catch (IOException | InterruptedException failed) {
      LOG.warn("job {} continues without its files: {}", job.id(), failed.getMessage());
    } finally {
      exchange.release(owner);
    }
  }

  /** The job is over, or was not accepted. Its files stay until the store needs their space. */
  void release(JobId job) {
    if (payloads.remove(job)) {
      exchange.release(job);
    }
  }

  /** Fetches the trees of a result, syncs them, and keeps them as long as their job. */
  void fetch(JobSpec job, Content result, PeerId worker, Listener listener)
      throws IOException, InterruptedException {
    if (!mayHaveTrees(job.type())) {
      return;
    }
    Object owner = new Object();
    try {
      Set<BlobId> trees = trees(job.type(), result).keySet();
      for (BlobId tree : trees) {
        exchange.fetchChecked(owner, tree, List.of(worker), listener);
      }
      if (!trees.isEmpty()) {
        Instant until = Instant.now().plus(keptFor);
        listener.during(0, () -> exchange.store().keep(trees, until, List.of(), worker));
      }
    } catch (DiskException failed) {
      LOG.warn("the result of job {} stays at its worker. {}", job.id(), failed.getMessage());
      throw failed;
    } finally {
      exchange.release(owner);
    }
  }

  // The worker

  /** Serves the trees of a payload to an heir of its requester. It does not block. */
  void serveToHeirs(Assignment attempt, WorkType type, Content payload) {
    if (mayHaveTrees(type)) {
      Digest ticket = ticket(attempt.attempt(), attempt.reservation());
      Thread.startVirtualThread(
          () ->
              trees(type, payload)
                  .keySet()
                  .forEach(tree -> exchange.acceptTicket(tree, attempt.requester(), ticket)));
    }
  }

  /** A reservation is random, and only its worker and the job's journal have it. */
  private static Digest ticket(AttemptId attempt, ReservationId reservation) {
    return Digest.of(("grapevine-heir " + attempt + " " + reservation).getBytes(UTF_8));
  }

  /**
   * Syncs the trees of a new result, keeps them through a restart, and shares them until {@link
   * #release(Assignment)}. A share offers its lines as they come, and each tree is synced once.
   *
   * @throws IOException if the disk fails; the result must not be delivered then
   */
  void offer(Assignment attempt, WorkType type, Content result) throws IOException {
    Set<BlobId> trees = new HashSet<>(trees(type, result).keySet());
    trees.removeAll(results.getOrDefault(attempt, Set.of()));
    if (trees.isEmpty()) {
      return;
    }
    share(attempt, trees);
    // A handler may have left its thread interrupted.
    boolean isInterrupted = Thread.interrupted();
    try {
      exchange.store().keep(trees, Instant.now().plus(KEPT_MAX), List.of(), null);
    } catch (IOException failed) {
      release(attempt);
      throw failed;
    } finally {
      if (isInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Shares the trees of a result that was read from the disk, whose type is not known. */
  void offerAgain(Assignment attempt, Content result) {
    Set<String> members =
        catalog.all().stream()
            .flatMap(each -> catalog.files(each.type()).stream())
            .collect(Collectors.toSet());
    // A result of another type can name any tree. Those were never kept.
    Set<BlobId> trees =
        TreeNames.in(result, members).keySet().stream()
            .filter(tree -> exchange.store().isKept(tree))
            .collect(Collectors.toSet());
    if (!trees.isEmpty()) {
      share(attempt, trees);
    }
  }

  private void share(Assignment attempt, Set<BlobId> trees) {
    results.computeIfAbsent(attempt, _ -> ConcurrentHashMap.newKeySet()).addAll(trees);
    trees.forEach(tree -> exchange.shareTree(attempt, tree));
    exchange.allow(attempt, attempt.requester());
  }

  /** The requester has the result, or will not ask for it. Never waits. */
  void release(Assignment attempt) {
    Set<BlobId> trees = results.remove(attempt);
    if (trees != null) {
      exchange.release(attempt);
      // As its own requester, this peer keeps them.
      if (!attempt.requester().equals(self)) {
        Thread.startVirtualThread(() -> leaveFor(attempt.requester(), trees));
      }
    }
  }

  /** Until the store needs their space, the requester can repair its copy from this one. */
  private void leaveFor(PeerId requester, Set<BlobId> trees) {
    try {
      exchange.store().keep(trees, Instant.EPOCH, List.of(requester.toString()), null);
    } catch (IOException unwritable) {
      LOG.warn("the files of a result cannot be marked: {}", unwritable.toString());
    }
  }
}
