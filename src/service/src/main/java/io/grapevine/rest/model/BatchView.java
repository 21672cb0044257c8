package io.grapevine.rest.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.grapevine.coordination.JobTrees;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Job;
import io.grapevine.job.JobStatus;
import io.grapevine.job.Outcome;
import io.grapevine.job.Refusal;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.model.JobView.FailureView;
import io.grapevine.rest.model.JobView.RefusalView;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The state of a batch, as JSON. */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record BatchView(
    String id,
    String type,
    JobStatus status,
    Map<String, String> labels,
    Instant submittedAt,
    @Nullable Instant finishedAt,
    String requester,
    @Nullable String requesterName,
    @Nullable String submitter,
    int items,
    int queued,
    int running,
    int succeeded,
    int failed,
    @Nullable String waitsFor,
    List<RefusalView> refusals,
    @Nullable FailureView failure,
    @Nullable String callback,
    @Nullable CallbackStatus callbackStatus) {

  /**
   * The view of a batch.
   *
   * @param refusals of workers that cannot do the items that wait, the oldest first
   */
  public static BatchView of(
      Job batch,
      JobTrees.Counts progress,
      @Nullable String waitsFor,
      List<Refusal> refusals,
      @Nullable CallbackStatus callback,
      PeerNames names) {

    Outcome outcome = batch.outcome();
    Map<PeerId, Refusal> latest = new LinkedHashMap<>();
    refusals.forEach(refusal -> latest.put(refusal.worker(), refusal));
    // A batch that is stopped early has items that never became jobs.
    int failed = outcome == null ? progress.failed() : progress.total() - progress.succeeded();
    return new BatchView(
        batch.id().toString(),
        batch.spec().type().name(),
        batch.status(),
        batch.spec().options().labels(),
        batch.submittedAt(),
        batch.finishedAt(),
        batch.requester().toString(),
        Views.name(names, batch.requester()),
        batch.spec().client(),
        progress.total(),
        progress.total() - progress.running() - progress.succeeded() - failed,
        progress.running(),
        progress.succeeded(),
        failed,
        waitsFor,
        latest.values().stream().map(refusal -> RefusalView.of(refusal, names)).toList(),
        outcome == null ? null : FailureView.of(outcome.failure()),
        batch.spec().options().callback(),
        callback);
  }
}
