package io.grapevine.work.echo;

import io.grapevine.job.AttemptId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DurationText;
import io.grapevine.job.data.JsonText;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Returns its payload unchanged. If the payload is a JSON object, four fields control the run, for
 * testing fail-over, cancellation and deadlines:
 *
 * <ul>
 *   <li>{@code delay}: sleeps first for up to five minutes, reporting progress;
 *   <li>{@code failure}: {@code retryable} and {@code permanent} throw the corresponding {@link
 *       WorkFailedException}, {@code crash} throws another exception, and {@code hang} waits until
 *       it is interrupted;
 *   <li>{@code failFirst}: the number of initial attempts that fail, as {@code retryable} unless
 *       {@code failure} says otherwise. With 1, one worker fails and the next one succeeds;
 *   <li>{@code failureRate}: the probability that an attempt fails, from 0 to 1 (default 1). The
 *       decision is seeded by the job id and attempt number, so it can differ between attempts.
 * </ul>
 */
public final class EchoHandler implements WorkHandler {
  private static final WorkType TYPE = new WorkType("echo");
  private static final long STEP_MILLIS = 200;
  private static final Set<String> OPTIONS = Set.of("delay", "failure", "failFirst", "failureRate");

  // The pattern allows only PT0S to PT5M, so the handler need not check the delay.
  private static final String SCHEMA =
      """
      {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "description": "Any JSON. In an object, these fields control the run.",
        "properties": {
          "delay": {
            "description": "Time to wait first, such as 500ms, 30s or PT30S; at most 5m.",
            "type": "string",
            "pattern": "^PT(5M|[0-4]M([0-5]?[0-9](\\\\.[0-9]{1,9})?S)?|([12]?[0-9]{1,2}(\\\\.[0-9]{1,9})?|300)S)$|^([0-5]m|([12]?[0-9]{1,2}|300)s|([12]?[0-9]{1,5}|300000)ms)$",
            "errorMessage": {
              "pattern": "must be an ISO 8601 duration or a time such as 30s, at most 5m"
            }
          },
          "failure": {
            "description": "How to fail instead of returning the payload.",
            "enum": ["retryable", "permanent", "crash", "hang"]
          },
          "failFirst": {
            "description": "Number of initial attempts that fail. With 1, the job fails over once and succeeds.",
            "type": "integer",
            "minimum": 0,
            "maximum": 1000
          },
          "failureRate": {
            "description": "Fraction of the attempts that fail in this way; 1 if absent.",
            "type": "number",
            "minimum": 0,
            "maximum": 1
          }
        }
      }
      """;

  private final int concurrency;

  /**
   * @param concurrency the number of concurrent runs on one worker
   */
  public EchoHandler(int concurrency) {
    this.concurrency = concurrency;
  }

  @Override
  public WorkType type() {
    return TYPE;
  }

  @Override
  public String description() {
    return "Returns the payload unchanged. The payload can request a delay or a failure.";
  }

  @Override
  public String payloadSchema() {
    return SCHEMA;
  }

  @Override
  public String example() {
    return "{\"message\": \"hello\", \"delay\": \"PT0.2S\"}";
  }

  @Override
  public boolean hasNominalConcurrency() {
    return true;
  }

  @Override
  public int concurrency() {
    return concurrency;
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    // Other fields are skipped, since a payload may be large.
    Map<String, String> options = JsonText.members(job.payload().bytes(), OPTIONS);
    sleep(job, options.get("delay"));
    if (fails(job.attempt(), options)) {
      fail(options.getOrDefault("failure", "retryable"));
    }
    return new WorkResult(job.payload());
  }

  /** Whether the payload asks this attempt to fail. */
  static boolean fails(AttemptId attempt, Map<String, String> options) {
    String first = options.get("failFirst");
    // JSON Schema also accepts 1.0 and 1e0 as integers.
    boolean isMeant =
        first == null
            ? options.containsKey("failure")
            : attempt.number() <= Double.parseDouble(first);
    return isMeant
        && isUnlucky(attempt, Double.parseDouble(options.getOrDefault("failureRate", "1")));
  }

  private static void sleep(WorkContext job, @Nullable String delay) throws InterruptedException {
    if (delay == null) {
      return;
    }
    long total = DurationText.parse(delay).toNanos();
    long start = System.nanoTime();
    for (long done = 0; done < total; done = System.nanoTime() - start) {
      job.progress((int) (100 * done / total), "waiting for " + delay);
      long step = Math.min(total - done, TimeUnit.MILLISECONDS.toNanos(STEP_MILLIS));
      TimeUnit.NANOSECONDS.sleep(step);
    }
  }

  private static void fail(String failure) throws InterruptedException {
    switch (failure) {
      case "permanent" ->
          throw WorkFailedException.permanent("the payload requested a permanent failure");
      case "crash" -> throw new IllegalStateException("the payload requested a crash");
      case "hang" -> Thread.sleep(Duration.ofDays(1));
      default -> throw WorkFailedException.retryable("the payload requested a failure");
    }
  }

  /** Decides pseudo-randomly whether an attempt fails. The result is the same on every worker. */
  static boolean isUnlucky(AttemptId attempt, double rate) {
    long bits = attempt.job().value().getLeastSignificantBits() + attempt.number();
    return new SplittableRandom(bits).nextDouble() < rate;
  }

  @Override
  public boolean needsNewThread() {
    return false;
  }
}
