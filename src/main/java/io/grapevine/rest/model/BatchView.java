package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.PeerNames;
import io.grapevine.crawl.CrawlLimits;
import io.grapevine.job.BatchProgress;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Refusal;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.model.JobView.FailureView;
import io.grapevine.rest.model.JobView.RefusalView;
import io.swagger.v3.oas.annotations.media.Schema;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** The state of a batch, as JSON. */
@JsonInclude(JsonInclude.Include.NON_NULL)
@Schema(
    name = "Batch",
    description = "The state of a batch: many items of one work type in one request.")
public record BatchView(
    @Schema(format = "uuid") String id,
    @Schema(example = "echo") String type,
    @Schema(description = "Whether it is a crawl, whose items are pages.") boolean crawl,
    @Schema(
            description =
                "RUNNING from the first share on. SUCCEEDED if every item has a result, FAILED if"
                    + " some have none. A crawl has SUCCEEDED if any page has a result.")
        JobStatus status,
    SortedMap<String, String> labels,
    Instant submittedAt,
    @Schema(description = "Absent until the batch is over.") @Nullable Instant finishedAt,
    @Schema(description = "Id of the peer that accepted the batch.") String requester,
    @Schema(description = "Name of the requester; null if unknown.") @Nullable String requesterName,
    @Schema(description = "Number of items.") int items,
    @Schema(description = "Items that wait.") int queued,
    @Schema(description = "Items that are at a worker, or will be soon.") int running,
    @Schema(description = "Items with a result.") int succeeded,
    @Schema(description = "Items that failed and are not retried.") int failed,
    @Schema(description = "Shares of the batch that were given to workers so far.") int shares,
    @Schema(description = "Workers that delivered results.") int workers,
    @Schema(description = "Why items wait, as a sentence for people.") @Nullable String waitsFor,
    @Schema(description = "Why workers do not take the items that wait: their latest answers.")
        List<RefusalView> refusals,
    @Schema(description = "Why not every item has a result.") @Nullable FailureView failure) {

  /**
   * The view of a batch.
   *
   * @param refusals of workers that cannot do the items that wait, the oldest first
   */
  public static BatchView of(
      Job batch,
      BatchProgress progress,
      @Nullable String waitsFor,
      List<Refusal> refusals,
      PeerNames names) {
    boolean begun = progress.shares() > 0 && !batch.status().isFinal();
    Outcome outcome = batch.outcome();
    Map<PeerId, Refusal> latest = new LinkedHashMap<>();
    refusals.forEach(refusal -> latest.put(refusal.worker(), refusal));
    return new BatchView(
        batch.id().toString(),
        batch.spec().type().name(),
        CrawlLimits.isCrawl(batch.spec().payload()),
        begun ? JobStatus.RUNNING : batch.status(),
        batch.spec().labels(),
        batch.submittedAt(),
        batch.finishedAt(),
        batch.requester().toString(),
        Views.name(names, batch.requester()),
        progress.items(),
        progress.queued(),
        progress.running(),
        progress.succeeded(),
        progress.failed(),
        progress.shares(),
        progress.workers(),
        waitsFor,
        latest.values().stream().map(refusal -> RefusalView.of(refusal, names)).toList(),
        outcome == null || outcome.failure() == null ? null : FailureView.of(outcome.failure()));
  }
}
