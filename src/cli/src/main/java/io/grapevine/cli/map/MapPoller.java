package io.grapevine.cli.map;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.Upload;
import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/**
 * Waits for all jobs of a {@code map} on one connection, by asking which of them have finished. A
 * slow job therefore delays no other, and nothing is missed while the peer restarts.
 */
final class MapPoller {
  /** Between these limits, the delay is a tenth of the time since a job last finished. */
  private static final long MIN_DELAY_MILLIS = 200;

  private static final long MAX_DELAY_MILLIS = 2_000;

  /** Once no job has finished for this long, the user learns what the oldest one waits for. */
  private static final long QUIET_MILLIS = 10_000;

  /** The most jobs that the peer reports in one answer. */
  private static final int FULL_ANSWER = 50;

  private final MapJobs jobs;
  private final MapProgress progress;

  /** Sorted by job id, which puts the oldest job first. */
  private final NavigableMap<String, BlockingQueue<JsonNode>> awaited =
      new ConcurrentSkipListMap<>();

  MapPoller(MapJobs jobs, MapProgress progress) {
    this.jobs = jobs;
    this.progress = progress;
  }

  /** Waits until {@link #run} has seen a job finish, and returns it. */
  JsonNode await(String id) throws IOException, InterruptedException {
    JsonNode job = awaited.computeIfAbsent(id, _ -> new ArrayBlockingQueue<>(1)).take();
    if (job.isMissingNode()) {
      throw new CallException("The peer has deleted job " + id + ".", 404, "/job-not-found");
    }
    return job;
  }

  /** Polls until its thread is interrupted, or until the peer has been unreachable for too long. */
  void run() throws IOException, InterruptedException {
    long lastFinishAt = System.nanoTime();
    while (true) {
      int finished = awaited.isEmpty() ? 0 : poll();
      if (finished > 0 || awaited.isEmpty()) {
        lastFinishAt = System.nanoTime();
      }
      long quietMillis = NANOSECONDS.toMillis(System.nanoTime() - lastFinishAt);
      if (quietMillis > QUIET_MILLIS) {
        explainWait();
      }
      if (finished < FULL_ANSWER) {
        Thread.sleep(Math.clamp(quietMillis / 10, MIN_DELAY_MILLIS, MAX_DELAY_MILLIS));
      }
    }
  }

  private int poll() throws IOException {
    String body = JsonMapper.shared().writeValueAsString(Map.of("ids", awaited.keySet()));
    JsonNode answer = jobs.call("/jobs/finished", Upload.json(body));
    answer.path("items").forEach(job -> complete(job.path("id"), job));
    answer.path("missing").forEach(id -> complete(id, MissingNode.getInstance()));
    return answer.path("items").size() + answer.path("missing").size();
  }

  private void complete(JsonNode id, JsonNode job) {
    BlockingQueue<JsonNode> waiter = awaited.remove(id.asString(""));
    if (waiter != null) {
      waiter.add(job);
    }
  }

  private void explainWait() throws IOException {
    try {
      // Only this thread removes jobs, so there still is one.
      JsonNode job = jobs.call("/jobs/" + awaited.firstKey(), it -> it);
      if (job.hasNonNull("waitsFor")) {
        progress.noteOnce("The next job waits. " + job.path("waitsFor").asString(""));
      }
    } catch (CallException refused) {
      // The next poll reports a job that is gone.
      if (refused.isTemporary()) {
        throw refused;
      }
    }
  }
}
