package io.grapevine.rest.jobs;

import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.job.HeapSizes;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.limits.WeighedMap;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/**
 * Reads and renders each of the {@link JobChanges} once, however many streams send it. Only a
 * stream that lags far behind the others repeats that work. Thread-safe.
 */
final class ChangeRenderer {
  private static final long MAX_BYTES = 8L << 20;

  private final JobReader store;
  private final JobViews views;
  private final JsonMapper json;

  private final WeighedMap<Long, Change> recent =
      new WeighedMap<>(JobChanges.KEPT, MAX_BYTES, Change::size);

  private static final class Change {
    /** Null if the job has been deleted. */
    private final @Nullable Job job;

    /** The path prefix of the links in {@link #text}, which is null until a stream wants it. */
    private String prefix = "";

    private @Nullable String text;

    Change(@Nullable Job job) {
      this.job = job;
    }

    /** A rendered job is about as large as the job itself, which may also have its payload. */
    long size() {
      return job == null ? 0 : 2 * HeapSizes.of(job) + job.spec().payload().inlineSize();
    }
  }

  ChangeRenderer(JobReader store, JobViews views, JsonMapper json) {
    this.store = store;
    this.views = views;
    this.json = json;
  }

  /**
   * Returns the job of a change as JSON, if it matches a stream's filter.
   *
   * @param prefix the path under which the stream's client sees this peer
   */
  synchronized Optional<String> render(long number, JobId id, JobQuery wanted, String prefix) {
    Change change = recent.get(number).orElse(null);
    if (change == null) {
      change = new Change(store.find(id).orElse(null));
      recent.put(number, change);
    }
    if (change.job == null || !wanted.matches(change.job)) {
      return Optional.empty();
    }
    if (change.text == null || !change.prefix.equals(prefix)) {
      change.text = json.writeValueAsString(views.summary(change.job));
      change.prefix = prefix;
    }
    return Optional.of(change.text);
  }
}
