package io.grapevine.coordination.journal;

import static java.util.Comparator.naturalOrder;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobPage;
import io.grapevine.coordination.JobQuery;
import io.grapevine.job.Content;
import io.grapevine.job.ContentRange;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A journal that has live jobs in memory and all others in another journal. A live job ends with
 * its client, so it need not survive the process, and does not wait for a disk. What people write
 * to a language model is stored nowhere.
 */
public final class LiveJobJournal implements JobJournal {
  private static final int LIVE_JOBS_MAX = 1_000;
  private static final int LIVE_BYTES_MAX = 16 << 20;

  private final JobJournal lasting;
  private final InMemoryJobJournal live = new InMemoryJobJournal(LIVE_JOBS_MAX, LIVE_BYTES_MAX);

  /**
   * @param lasting has all other jobs; closed with this one
   */
  public LiveJobJournal(JobJournal lasting) {
    this.lasting = lasting;
  }

  private JobJournal of(JobId job) {
    return live.find(job).isPresent() ? live : lasting;
  }

  @Override
  public CompletableFuture<Admission> admit(
      JobEvent.Submitted event, @Nullable Key key, boolean isFollowed) {
    return event.spec().isLive()
        ? live.admit(event, null, isFollowed)
        : lasting.admit(event, key, isFollowed);
  }

  @Override
  public Optional<Admission> recall(Key key) {
    return lasting.recall(key);
  }

  @Override
  public CompletableFuture<Void> append(JobEvent event, @Nullable Content result) {
    return of(event.job()).append(event, result);
  }

  @Override
  public Optional<Job> find(JobId id) {
    return live.find(id).or(() -> lasting.find(id));
  }

  @Override
  public List<JobEvent> history(JobId id) {
    return of(id).history(id);
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return of(id).payload(id);
  }

  @Override
  public Optional<ContentRange> payload(JobId id, int from, int most) {
    return of(id).payload(id, from, most);
  }

  @Override
  public Optional<Content> result(JobId id) {
    return of(id).result(id);
  }

  @Override
  public Optional<ContentRange> result(JobId id, int from, int most) {
    return of(id).result(id, from, most);
  }

  @Override
  public JobPage list(JobQuery query) {
    List<JobPage> pages = List.of(live.list(query), lasting.list(query));
    // Both pages are complete down to this job.
    Optional<JobId> end =
        pages.stream().flatMap(page -> Stream.ofNullable(page.next())).max(naturalOrder());
    List<Job> all =
        pages.stream()
            .flatMap(page -> page.jobs().stream())
            .filter(job -> end.isEmpty() || job.id().compareTo(end.get()) >= 0)
            .sorted(Comparator.comparing(Job::id).reversed())
            .toList();
    return all.size() <= query.limit()
        ? new JobPage(all, end.orElse(null))
        : new JobPage(all.subList(0, query.limit()), all.get(query.limit() - 1).id());
  }

  @Override
  public List<List<JobEvent>> unfinished(Predicate<JobId> wanted) {
    return Stream.concat(live.unfinished(wanted).stream(), lasting.unfinished(wanted).stream())
        .toList();
  }

  @Override
  public void own(Ownership ownership) {
    lasting.own(ownership);
  }

  @Override
  public Health health() {
    return lasting.health();
  }

  @Override
  public boolean isDurable() {
    return lasting.isDurable();
  }

  @Override
  public void close() {
    lasting.close();
  }
}
