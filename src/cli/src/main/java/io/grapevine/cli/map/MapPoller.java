package io.grapevine.cli.map;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grapevine.cli.common.CallException;
import io.grapevine.cli.common.Request;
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
 * Waits for all jobs of the {@code map} command over one connection, by polling for finished jobs.
 * A slow job therefore does not delay the others, and nothing is missed if the peer restarts.
 */
final class MapPoller {
  /** Minimum polling delay. The actual delay is a tenth of the time since a job last finished. */
  private static final long MIN_DELAY_MILLIS = 200;

  private static final long MAX_DELAY_MILLIS = 2_000;

  /** If no job finishes within this time, the user is shown why the oldest job is waiting. */
  private static final long QUIET_MILLIS = 10_000;

  /** Maximum number of jobs that the peer returns in one response. */
  private static final int MAX_JOBS_PER_RESPONSE = 50;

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
      if (finished < MAX_JOBS_PER_RESPONSE) {
        Thread.sleep(Math.clamp(quietMillis / 10, MIN_DELAY_MILLIS, MAX_DELAY_MILLIS));
      }
    }
  }

  private int poll() throws IOException {
    String body = JsonMapper.shared().writeValueAsString(Map.of("ids", awaited.keySet()));
    JsonNode answer = jobs.call("/jobs/finished", Request.json("POST", body));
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
      // Only this thread removes jobs, so the map is not empty.
      JsonNode job = jobs.call("/jobs/" + awaited.firstKey(), Request.GET);
      if (job.hasNonNull("waitsFor")) {
        progress.noteOnce("The next job is waiting. " + job.path("waitsFor").asString(""));
      }
    } catch (CallException refused) {
      // Ignore permanent errors: if the job was deleted, the next poll reports that.
      if (refused.isTemporary()) {
        throw refused;
      }
    }
  }
}
