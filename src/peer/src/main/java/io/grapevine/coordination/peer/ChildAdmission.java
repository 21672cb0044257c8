package io.grapevine.coordination.peer;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildPolicy;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.OptionRules;
import io.grapevine.job.Outcome;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates child jobs and determines what they inherit from their parent. Quotas and rate limits
 * do not apply, because the parent has already been accepted.
 */
record ChildAdmission(
    Admission admission,
    RequestRules rules,
    WorkCatalog catalog,
    SchedulerDriver scheduler,
    long maxTreeBytes)
    implements ChildPolicy {
  @Override
  public Optional<String> refusal(Job parent, Child child) {
    if (parent.spec().isBatch()) {
      return Optional.empty(); // All items were validated when the batch was submitted.
    }

    if (child.isLast() && catalog().inspectsPayloads(child.type())) {
      return Optional.of(
          "cannot be a last step, because payloads of type %s can contain requirements or secrets"
              .formatted(child.type()));
    }
    JobRequest request = request(parent.spec(), child);
    // A retry reuses a child list that has already been validated. Skip the payload check, because
    // the files of children that succeeded may have been deleted.
    boolean isRepeated = parent.attempts().isEmpty() && child.payload().files().isLone();
    return (child.isLast() || isRepeated ? rules.checkOptions(request) : rules.check(request))
        .map(RequestRules::describe);
  }

  @Override
  public JobEvent.Submitted entry(JobSpec parent, Child child) {
    JobSpec job = admission.jobWithOwnTrace(request(parent, child));
    JobOptions options = OptionRules.withOverrides(job.options());
    return admission.entry(
        new JobSpec(job.id(), job.type(), job.payload(), options, parent.id(), job.client()));
  }

  private static JobRequest request(JobSpec parent, Child child) {
    JobOptions own = OptionRules.forChild(child.options(), parent);
    Map<String, String> labels = new HashMap<>(own.labels());
    labels.remove(Schedule.LABEL);
    return new JobRequest(
        child.type(),
        child.payload(),
        own.toBuilder().labels(labels).build(),
        parent.client(),
        null);
  }

  @Override
  public void stored(List<JobEvent.Submitted> children) {
    scheduler.enqueued(children);
  }

  @Override
  public void ended(List<JobEvent> history, @Nullable Outcome signed) {
    scheduler.endedInStore(history, signed);
  }
}
