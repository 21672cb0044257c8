package io.grapevine.observability;

import io.grapevine.job.AttemptEnd;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Failure;
import io.grapevine.job.JobEvent;
import io.micrometer.tracing.Span;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The open spans of one job. Confined to the event loop thread. */
final class JobSpans {
  private final Spans spans;
  private final Span job;

  /** The spans of the unfinished attempts. */
  private final Map<AttemptId, Span> attempts = new LinkedHashMap<>();

  JobSpans(Spans spans, Span job) {
    this.spans = spans;
    this.job = job;
  }

  Span job() {
    return job;
  }

  Optional<Span> attempt(AttemptId id) {
    return Optional.ofNullable(attempts.get(id));
  }

  void follow(JobEvent event) {
    switch (event) {
      case JobEvent.Awarded award -> begin(award);
      case JobEvent.AttemptStarted started ->
          attempt(started.attempt()).ifPresent(span -> Spans.mark(span, "started", started.at()));
      case JobEvent.AttemptEnded ended -> end(ended);
      case JobEvent.Submitted _,
          JobEvent.Resumed _,
          JobEvent.OfferAnnounced _,
          JobEvent.BidRefused _,
          JobEvent.Claimed _,
          JobEvent.Deferred _,
          JobEvent.FannedOut _,
          JobEvent.ContactChanged _,
          JobEvent.ProgressReported _,
          JobEvent.Concluded _ -> {}
    }
  }

  private void begin(JobEvent.Awarded award) {
    Span.Builder builder =
        spans
            .below(job.context())
            .name("attempt")
            .kind(Span.Kind.CLIENT)
            .tag("grapevine.attempt", Integer.toString(award.attempt().number()))
            .tag("grapevine.worker", award.worker().toString());
    attempts.put(award.attempt(), Spans.startedAt(builder, award.at()));
  }

  private void end(JobEvent.AttemptEnded ended) {
    Span span = attempts.remove(ended.attempt());
    if (span != null) {
      span.tag("grapevine.attempt.end", ended.end().name());
      if (ended.end() != AttemptEnd.SUCCEEDED) {
        Spans.failed(span, ended.detail().isEmpty() ? ended.end().name() : ended.detail());
      }
      Spans.end(span, ended.at());
    }
  }

  void conclude(JobEvent.Concluded over) {
    job.tag("grapevine.job.status", over.outcome().status().name());
    Failure failure = over.outcome().failure();
    if (failure != null) {
      Spans.failed(job, failure.code() + ": " + failure.detail());
    }
    end(over.at());
  }

  /** Ends all spans. Called when this peer will receive no more events for the job. */
  void end(Instant at) {
    attempts.values().forEach(span -> Spans.end(span, at));
    attempts.clear();
    Spans.end(job, at);
  }
}
