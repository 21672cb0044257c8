package io.grapevine.coordination.journal;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JournalException;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.BatchItem;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.ItemResult;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.ShareFormat;
import io.grapevine.limits.HeapBudget;
import io.grapevine.scheduler.SchedulerEffect;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.scheduler.batch.FoundItems;
import io.grapevine.scheduler.batch.ShareResult;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Reads the results of the shares of batches from the journal. Waits for the journal. */
public final class ShareResultReader {
  /** Shares that are read at a time. */
  private static final int PAGE = 50;

  /** The bytes of a result, its lines, and a line as characters and as text. */
  private static final int COPIES = 6;

  /** The failure of each item of a share whose stored result is damaged. It may run again. */
  static final Failure DAMAGED =
      Failure.transientFailure(
          FailureCode.INTERNAL, "The result of this item is damaged on the disk of its requester.");

  private final JobJournal journal;

  /** Reads from this journal. */
  public ShareResultReader(JobJournal journal) {
    this.journal = journal;
  }

  /** How a share ended; empty if it is not over, or not in the journal any more. */
  public Optional<ShareResult> read(JobId share) {
    Job job = journal.find(share).orElse(null);
    Outcome outcome = job == null ? null : job.outcome();
    Instant endedAt = job == null ? null : job.finishedAt();
    Content payload = outcome == null ? null : journal.payload(share).orElse(null);
    if (job == null || outcome == null || endedAt == null || payload == null) {
      return Optional.empty();
    }
    List<BatchItem> items = ShareFormat.decode(payload);
    boolean delivered = outcome.hasResult();
    List<AttemptEnd> starts = endsOfStarted(job);
    return Optional.of(
        new ShareResult(
            share,
            items,
            journal.result(share).map(result -> results(result, items)).orElse(List.of()),
            delivered ? null : outcome.failure(),
            delivered ? outcome.worker() : null,
            starts.isEmpty() ? null : starts.getLast(),
            endedAt,
            outcome.receipt() == null ? null : outcome.receipt().usage().runTime(),
            Math.max(0, starts.size() - 1)));
  }

  /** The answer to {@link SchedulerEffect.ReadShares}. */
  public SchedulerEvent answer(SchedulerEffect.ReadShares request) {
    FoundItems found = new FoundItems(request.plan());
    List<ShareResult> ended = new ArrayList<>();
    List<JobSpec> open = new ArrayList<>();
    JobId only = request.share();
    for (JobId share : only == null ? sharesOf(request.batch()) : List.of(only)) {
      read(share, found).ifPresentOrElse(ended::add, () -> spec(share).ifPresent(open::add));
    }
    return only != null && ended.isEmpty()
        ? new SchedulerEvent.ReadFailed(request)
        : new SchedulerEvent.SharesRead(request, ended, open, found);
  }

  /**
   * Reads a share without the contents of its results, of which only the further items are kept.
   */
  private Optional<ShareResult> read(JobId share, FoundItems found) {
    Optional<ShareResult> result = read(share);
    result.ifPresent(ended -> found.add(ended.items(), ended.results()));
    return result.map(ShareResult::withoutContents);
  }

  /** The shares of a batch in the order in which they were started. */
  public List<JobId> sharesOf(JobId batch) {
    List<JobId> shares = new ArrayList<>();
    JobId before = null;
    do {
      JobPage page = journal.list(JobQuery.of(new JobQuery.Scope.SharesOf(batch), before, PAGE));
      page.jobs().forEach(job -> shares.add(job.id()));
      before = page.next();
    } while (before != null);
    return shares.reversed();
  }

  private Optional<JobSpec> spec(JobId share) {
    Optional<JobSpec> spec = journal.find(share).map(Job::spec);
    return journal.payload(share).flatMap(items -> spec.map(bare -> bare.withPayload(items)));
  }

  private static List<AttemptEnd> endsOfStarted(Job job) {
    return job.attempts().stream()
        .filter(attempt -> attempt.startedAt() != null && attempt.end() != AttemptEnd.NOT_BEGUN)
        .map(attempt -> Objects.requireNonNullElse(attempt.end(), AttemptEnd.CONNECTION_LOST))
        .toList();
  }

  /** A worker's result that is malformed counts as if it had no line. */
  private static List<ItemResult> results(Content content, List<BatchItem> items) {
    try (var _ =
        HeapBudget.PARSING.await(content.bytes().isLarge() ? COPIES * content.size() : 0)) {
      return ShareFormat.lines(content).stream().map(ItemResult::parse).toList();
    } catch (IllegalArgumentException malformed) {
      return List.of();
    } catch (UncheckedIOException unreadable) {
      if (!content.bytes().isDamaged()) {
        throw unreadable;
      }
      return items.stream().map(item -> ItemResult.failed(item.number(), DAMAGED)).toList();
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new JournalException("the read of a share was interrupted", stopping);
    }
  }
}
