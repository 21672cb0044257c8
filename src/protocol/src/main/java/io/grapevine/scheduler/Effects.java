package io.grapevine.scheduler;

import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects the effects of the current event, and assigns sequence numbers to the writes. */
public final class Effects {
  private final int maxWrites;

  /** The number of pending writes per job. */
  private final Map<JobId, Integer> unanswered = new LinkedHashMap<>();

  private List<SchedulerEffect> effects = new ArrayList<>();
  private Instant now = Instant.MIN;
  private long latestWrite;
  private int unwritten;

  public Effects(int maxWrites) {
    this.maxWrites = maxWrites;
  }

  /** Sets the time of the event that is about to be handled. */
  public void begin(Instant instant) {
    now = instant;
  }

  /** Removes and returns the collected effects. */
  public List<SchedulerEffect> take() {
    List<SchedulerEffect> taken = effects;
    effects = new ArrayList<>();
    return taken;
  }

  /** The time of the current event. */
  public Instant now() {
    return now;
  }

  public void add(SchedulerEffect effect) {
    effects.add(effect);
  }

  /** Adds an effect that writes a history entry, and returns the write's sequence number. */
  public long write(JobEvent event, @Nullable Content result) {
    add(new SchedulerEffect.Write(nextWrite(event.job()), event, result));
    return latestWrite;
  }

  /** Adds an effect that returns a job to the store, and returns the write's sequence number. */
  public long giveBack(JobId job, Duration pause) {
    add(new SchedulerEffect.GiveBack(nextWrite(job), job, pause));
    return latestWrite;
  }

  private long nextWrite(JobId job) {
    unwritten++;
    unanswered.merge(job, 1, Integer::sum);
    return ++latestWrite;
  }

  /** Records that one of the job's writes has completed or failed. */
  public void answered(JobId job) {
    unwritten--;
    unanswered.computeIfPresent(job, (_, count) -> count == 1 ? null : count - 1);
  }

  /** Whether the job has a pending write. */
  public boolean isWriting(JobId job) {
    return unanswered.containsKey(job);
  }

  public int unwritten() {
    return unwritten;
  }

  /** Whether the number of pending writes has reached its limit. */
  public boolean isBehind() {
    return unwritten >= maxWrites;
  }
}
