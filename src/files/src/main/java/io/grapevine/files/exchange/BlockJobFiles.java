package io.grapevine.files.exchange;

import static io.grapevine.limits.Comparables.min;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.JobFiles;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.machine.DiskException;
import io.grapevine.files.FileExchange;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.TreeNames;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Bytes;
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
 * Manages the file trees that payloads and results refer to, and moves large payloads and results
 * in blocks. Safe for use by many threads.
 *
 * <p>Until a job is over, the trees of its payload are served to its workers, and to an heir, which
 * is a requester that takes the job over. A worker serves the trees of a result until the requester
 * acknowledges it, and the requester fetches them before it does so. A job that has a result
 * therefore has its files at the requester, and a broken transfer is retried like any other
 * delivery of a result.
 */
public final class BlockJobFiles implements JobFiles {
  private static final Logger LOG = LoggerFactory.getLogger(BlockJobFiles.class);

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
  public BlockJobFiles(PeerId self, FileExchange exchange, WorkCatalog catalog, Duration keptFor) {
    this.self = self;
    this.exchange = exchange;
    this.catalog = catalog;
    this.keptFor = min(keptFor, KEPT_MAX);
  }

  /** The exchange of this peer, with which features move trees of their own. */
  public FileExchange exchange() {
    return exchange;
  }

  private Map<BlobId, String> trees(WorkType type, Content content) {
    return TreeNames.in(content, catalog.files(type));
  }

  @Override
  public boolean mayHaveTrees(WorkType type) {
    return !catalog.files(type).isEmpty();
  }

  // The requester

  @Override
  public Optional<Submission> refusalOfScheduled(JobRequest request, String option) {
    return trees(request.type(), request.payload()).isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Submission.OutOfRange(
                option,
                "cannot be used with a payload that names files; submit the job when it is due"));
  }

  @Override
  public Optional<Submission> refusal(JobRequest request) {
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

  @Override
  public void share(JobSpec job) {
    if (job.batch() == null || job.isBatch()) {
      for (BlobId tree : trees(job.type(), job.payload()).keySet()) {
        payloads.add(job.id());
        exchange.shareTree(job.id(), tree);
      }
    }
  }

  @Override
  public void allow(JobSpec job, PeerId worker) {
    JobId whole = Objects.requireNonNullElse(job.batch(), job.id());
    if (payloads.contains(whole)) {
      exchange.allow(whole, worker);
    }
  }

  @Override
  public void takeOver(List<JobEvent> history) {
    Job job = Job.of(history);
    Map<PeerId, Digest> tickets = new HashMap<>();
    for (JobEvent event : history) {
      if (event instanceof JobEvent.Awarded award) {
        tickets.put(award.worker(), ticket(award.attempt(), award.reservation()));
      }
    }
    // A temporary owner is enough, because the store retains the trees until share() pins them.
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

  @Override
  public void release(JobId job) {
    if (payloads.remove(job)) {
      exchange.release(job);
    }
  }

  @Override
  public void fetch(JobSpec job, Content result, PeerId worker, Listener listener)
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
        DiskWork.runWithProgress(
            listener, 0, () -> exchange.store().keep(trees, until, List.of(), worker));
      }
    } catch (DiskException failed) {
      LOG.warn("the result of job {} stays at its worker. {}", job.id(), failed.getMessage());
      throw failed;
    } finally {
      exchange.release(owner);
    }
  }

  // The worker

  @Override
  public void serveToHeirs(Assignment attempt, WorkType type, Content payload) {
    if (mayHaveTrees(type)) {
      Digest ticket = ticket(attempt.attempt(), attempt.reservation());
      Thread.startVirtualThread(
          () ->
              trees(type, payload)
                  .keySet()
                  .forEach(tree -> exchange.acceptTicket(tree, attempt.requester(), ticket)));
    }
  }

  /**
   * Derives the ticket with which a requester proves that it has taken a job over. It works as a
   * secret because the reservation id is random, and only the worker and the job's journal have it.
   */
  private static Digest ticket(AttemptId attempt, ReservationId reservation) {
    return Digest.of(("grapevine-heir " + attempt + " " + reservation).getBytes(UTF_8));
  }

  @Override
  public void offer(Assignment attempt, WorkType type, Content result) throws IOException {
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

  @Override
  public void offerAgain(Assignment attempt, Content result) {
    Set<String> members =
        catalog.all().stream()
            .flatMap(each -> catalog.files(each.type()).stream())
            .collect(Collectors.toSet());
    // The result may be of another work type, and could then name an arbitrary tree. Serve only
    // trees that the store was told to keep.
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

  @Override
  public void release(Assignment attempt) {
    Set<BlobId> trees = results.remove(attempt);
    if (trees != null) {
      exchange.release(attempt);
      // If this peer is also the requester, it must go on retaining the trees.
      if (!attempt.requester().equals(self)) {
        Thread.startVirtualThread(() -> leaveFor(attempt.requester(), trees));
      }
    }
  }

  /**
   * Makes the trees evictable. Until they are evicted, the requester can still fetch them to repair
   * its own copy.
   */
  private void leaveFor(PeerId requester, Set<BlobId> trees) {
    try {
      exchange.store().keep(trees, Instant.EPOCH, List.of(requester.toString()), null);
    } catch (IOException unwritable) {
      LOG.warn("the files of a result cannot be marked: {}", unwritable.toString());
    }
  }

  // Large payloads and results

  @Override
  public boolean hasBlocks() {
    return true;
  }

  @Override
  public Bytes shareContent(Object owner, Content content, PeerId reader, Listener listener)
      throws IOException {
    return exchange.shareContent(owner, content, reader, listener);
  }

  @Override
  public Fetched fetchContent(
      Bytes reference, long size, PeerId source, boolean isPayload, Listener listener)
      throws IOException, InterruptedException {
    return exchange.fetchContent(reference, size, source, isPayload, listener);
  }

  @Override
  public void releaseContent(Object owner) {
    exchange.release(owner);
  }
}
