package io.grapevine.observability;

import io.grapevine.job.TraceParent;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Creates spans, and extracts and injects the trace contexts that are exchanged with other peers.
 */
public final class Spans {
  private static final String HEADER = "traceparent";

  private static final String BAGGAGE = "baggage";

  private final Tracer tracer;
  private final Propagator propagator;

  /**
   * @param propagator the propagator that reads and writes W3C Trace Context
   */
  public Spans(Tracer tracer, Propagator propagator) {
    this.tracer = tracer;
    this.propagator = propagator;
  }

  /** Returns the context of this thread's current span. */
  Optional<TraceParent> current() {
    return Optional.ofNullable(tracer.currentSpan()).flatMap(this::parent);
  }

  /** Builds a child span of this parent, or a root span if the parent is null. */
  Span.Builder below(@Nullable TraceContext parent) {
    Span.Builder span = tracer.spanBuilder();
    return parent == null ? span.setNoParent() : span.setParent(parent);
  }

  /** Builds a span whose parent is in another process. */
  Span.Builder below(TraceParent parent) {
    return propagator.extract(Map.of(HEADER, parent.text(), BAGGAGE, parent.baggage()), Map::get);
  }

  /** Returns the span's context in the form that is sent to other processes as their parent. */
  Optional<TraceParent> parent(Span span) {
    Map<String, String> carrier = new HashMap<>();
    // Make the span current first, because OpenTelemetry injects the current scope's baggage rather
    // than the given span's.
    try (var _ = enter(span)) {
      propagator.inject(span.context(), carrier, (_, name, value) -> carrier.put(name, value));
    }
    return Optional.ofNullable(carrier.get(HEADER))
        .flatMap(TraceParent::parse)
        .map(it -> it.withBaggage(carrier.getOrDefault(BAGGAGE, "")));
  }

  /** Makes a span current on this thread, so that log lines carry its trace id. */
  Tracer.SpanInScope enter(Span span) {
    return tracer.withSpan(span);
  }

  static Span startedAt(Span.Builder span, Instant at) {
    return span.startTimestamp(nanos(at), TimeUnit.NANOSECONDS).start();
  }

  static void mark(Span span, String event, Instant at) {
    span.event(event, nanos(at), TimeUnit.NANOSECONDS);
  }

  static void end(Span span, Instant at) {
    span.end(nanos(at), TimeUnit.NANOSECONDS);
  }

  private static long nanos(Instant at) {
    return TimeUnit.SECONDS.toNanos(at.getEpochSecond()) + at.getNano();
  }

  static void failed(Span span, String why) {
    span.error(new Unsuccessful(why));
  }

  /** An exception without a stack trace, which carries the reason for a failed span. */
  private static final class Unsuccessful extends RuntimeException {

    Unsuccessful(String why) {
      super(why, null, false, false);
    }
  }
}
