package io.grapevine.coordination.journal;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.coordination.JournalException;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A journal for simulations and unit tests: it needs no thread, and keeps every job. */
public final class InMemoryJobJournal implements JobJournal {

  private final ReentrantLock lock = new ReentrantLock();
  private final NavigableMap<JobId, JobInMemory> files = new TreeMap<>();
  private final Map<String, KeyUse> keys = new HashMap<>();

  @Override
  public CompletableFuture<Submission> admit(
      JobEvent.Submitted event, @Nullable Key key, JobEvent.@Nullable Awarded award) {
    lock.lock();
    try {
      Optional<Submission> earlier = key == null ? Optional.empty() : recall(key);
      if (earlier.isPresent()) {
        return CompletableFuture.completedFuture(earlier.get());
      }
      JobInMemory file = new JobInMemory(event);
      if (files.putIfAbsent(event.job(), file) != null) {
        return CompletableFuture.failedFuture(
            new IllegalStateException("job " + event.job() + " is in the journal already"));
      }
      if (key != null) {
        keys.put(key.value(), new KeyUse(key, event.job()));
      }

      if (award != null) {
        file.append(award, null);
      }
      return CompletableFuture.completedFuture(new Submission.Accepted(Job.submitted(event)));
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Optional<Submission> recall(Key key) {
    lock.lock();
    try {
      KeyUse use = keys.get(key.value());
      JobInMemory file = use == null ? null : files.get(use.job());
      if (use == null || file == null) {
        return Optional.empty();
      }
      return Optional.of(
          use.key().equals(key)
              ? new Submission.Repeated(file.job())
              : new Submission.KeyConflict(use.job()));
    } finally {
      lock.unlock();
    }
  }

  @Override
  public CompletableFuture<Void> append(JobEvent event, @Nullable Content result) {
    lock.lock();
    try {
      JobInMemory file = files.get(event.job());
      if (file == null) {
        return CompletableFuture.failedFuture(
            new JournalException("job " + event.job() + " is not in the journal"));
      }

      file.append(event, result);

      return CompletableFuture.completedFuture(null);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public Optional<Job> find(JobId id) {
    return read(id, JobInMemory::job);
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return read(id, JobInMemory::history).orElse(List.of());
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return find(id).map(job -> job.spec().payload());
  }

  @Override
  public Optional<Content> result(JobId id) {
    return read(id, JobInMemory::result).flatMap(result -> result);
  }

  @Override
  public JobPage list(JobQuery query) {
    lock.lock();
    try {
      JobId before = query.before();
      NavigableMap<JobId, JobInMemory> older =
          before == null ? files : files.headMap(before, false);
      List<Job> page = new ArrayList<>();
      for (JobInMemory file : older.descendingMap().values()) {
        if (!query.matches(file.job())) {
          continue;
        }
        if (page.size() == query.limit()) {
          return new JobPage(page, page.getLast().id());
        }
        page.add(file.job());
      }
      return new JobPage(page, null);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    lock.lock();
    try {
      return files.values().stream()
          .filter(file -> !file.job().status().isFinal())
          .filter(file -> wanted.test(file.job().id()))
          .map(JobInMemory::history)
          .toList();
    } finally {
      lock.unlock();
    }
  }

  /** Does nothing, because no other requester uses this journal. */
  @Override
  public void own(Ownership ownership) {}

  @Override
  public Health health() {
    return Health.FINE;
  }

  @Override
  public boolean isDurable() {
    return false;
  }

  @Override
  public void close() {}

  private <T> Optional<T> read(JobId id, Function<JobInMemory, T> part) {
    lock.lock();
    try {
      JobInMemory file = files.get(id);
      return file == null ? Optional.empty() : Optional.of(part.apply(file));
    } finally {
      lock.unlock();
    }
  }

  private record KeyUse(Key key, JobId job) {}
}
