package io.grapevine.rest.replicas;

import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Merges the pages of jobs or batches of all replicas into one.
 *
 * <p>Job ids sort by the time of submission, and a cursor is a job id, so every replica understands
 * every cursor (keyset pagination). Each replica sends its newest jobs below the cursor, and says
 * down to which id it has looked. The merged page is complete only down to the highest of these
 * ids, so it ends there at the latest. Example with a limit of 3 and a search: A has looked at 9, 7
 * and 6, and found 9; B has looked at 8, 3 and 1, and found 8 and 3. The page is 9 and 8 with the
 * cursor 6. Job 3 has to wait, since A may still find 5.
 *
 * <p>A job appears once, although several replicas send it if they share a database or have handed
 * it over.
 */
@Component
public final class JobPages {
  private final Replicas replicas;
  private final JsonMapper json;

  /**
   * Limits how many pages are read at once. A long page needs much processor time, and a virtual
   * thread does not yield meanwhile, so health checks would have to wait for all of them.
   */
  private final Semaphore readers =
      new Semaphore(Math.max(1, Runtime.getRuntime().availableProcessors() / 2), true);

  /**
   * A page of all replicas, the newest item first.
   *
   * @param nextCursor where the next page begins; null on the last one
   */
  public record Page<T>(
      List<Serialized<T>> items, @Nullable String nextCursor, @JsonUnwrapped Coverage coverage) {}

  /** The JSON of a {@code T}, which is written as it is. */
  @SuppressWarnings("UnusedTypeParameter") // It ties the items to their schema in the contract.
  public record Serialized<T>(@JsonValue @JsonRawValue String text) {}

  private record Item(JobId id, boolean isOver, String json) {}

  /** The page of one replica, which has looked at all its jobs down to {@code end}. */
  private record Part(List<Item> items, @Nullable JobId end) {}

  /** The members of a job or batch that decide its place. */
  record Head(String id, @Nullable String finishedAt) {}

  JobPages(Replicas replicas, JsonMapper json) {
    this.replicas = replicas;
    this.json = json;
  }

  /** See {@link Replicas#serve}. */
  public void serve(String path) {
    replicas.serve(path);
  }

  /**
   * The page for a request.
   *
   * @param query what the request asks for
   * @param own reads the page of this peer
   */
  public <T> Page<T> page(
      HttpServletRequest request, JobQuery query, Supplier<JobPage> own, Function<Job, T> view) {
    // No permit is held meanwhile, or two replicas that ask each other would wait for each other.
    Replicas.Gathered<Part> others = replicas.gather(request, false, answer -> part(answer, query));
    List<Part> parts = new ArrayList<>(others.items());
    parts.addFirst(read(own, view));
    JobId end =
        parts.stream()
            .map(Part::end)
            .filter(Objects::nonNull)
            .max(Comparator.naturalOrder())
            .orElse(null);
    NavigableMap<JobId, Item> all = new TreeMap<>();
    for (Part part : parts) {
      // The sender of a hand-over keeps an old state of the job until it has the verdict.
      part.items()
          .forEach(item -> all.merge(item.id(), item, (a, b) -> b.isOver() && !a.isOver() ? b : a));
    }
    List<Item> items =
        List.copyOf((end == null ? all : all.tailMap(end, true)).reversed().values());
    if (items.size() > query.limit()) {
      items = items.subList(0, query.limit());
      end = items.getLast().id();
    }
    return new Page<>(
        items.stream().map(item -> new Serialized<T>(item.json())).toList(),
        end == null ? null : end.toString(),
        others.coverage());
  }

  private Part read(Supplier<JobPage> own, Function<Job, ?> view) {
    readers.acquireUninterruptibly();
    try {
      JobPage page = own.get();
      List<Item> items = new ArrayList<>();
      for (Job job : page.jobs()) {
        String text = json.writeValueAsString(view.apply(job));
        items.add(new Item(job.id(), job.status().isFinal(), text));
      }
      return new Part(items, page.next());
    } finally {
      readers.release();
    }
  }

  private static Part part(ReplicaAnswer answer, JobQuery query) {
    List<Item> items = new ArrayList<>();
    for (String item : answer.items()) {
      Head head = JsonMapper.shared().readValue(item, Head.class);
      items.add(new Item(below(query.before(), head.id()), head.finishedAt() != null, item));
    }
    String end = answer.nextCursor();
    return new Part(items, end == null ? null : below(query.before(), end));
  }

  /** Reads an id of a replica. One that is not below the cursor would send clients in a circle. */
  private static JobId below(@Nullable JobId cursor, String text) {
    JobId id = JobId.parse(text).orElseThrow();
    ReplicaAnswer.require(cursor == null || id.compareTo(cursor) < 0, "an id is not in the page");
    return id;
  }
}
