package io.grapevine.coordination.store;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.concluded;
import static io.grapevine.testing.CoordinationSamples.content;
import static io.grapevine.testing.CoordinationSamples.job;
import static io.grapevine.testing.CoordinationSamples.peer;
import static io.grapevine.testing.CoordinationSamples.refused;
import static io.grapevine.testing.CoordinationSamples.submitted;
import static io.grapevine.testing.CoordinationSamples.succeeded;
import static io.grapevine.testing.JobSamples.reservation;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.Submission;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.JobStatus;
import io.grapevine.job.data.Digest;
import io.grapevine.scheduler.SchedulerEffect.Claim;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.testing.CoordinationSamples;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What every store promises, wherever it keeps its jobs. */
public abstract class JobStoreContract {
  private static final JobRequest.Key KEY =
      new JobRequest.Key("order-7", Digest.of(new byte[] {1}));

  /** An empty store with room for at least 100 finished jobs. */
  protected abstract JobStore store();

  private JobStore store;

  @BeforeEach
  void open() {
    store = store();
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void admittedJobIsFound() {
    assertThat(Intakes.admit(store, submitted(1), null, null).join())
        .isEqualTo(new Submission.Accepted(Job.submitted(submitted(1))));
    assertThat(store.find(job(1))).contains(Job.submitted(submitted(1)));
    assertThat(store.history(job(1))).containsExactly(submitted(1));
    assertThat(store.result(job(1))).isEmpty();
  }

  @Test
  void firstAwardIsStoredWithItsSubmission() {
    List<JobEvent> later = historyOfASuccess(content("done"));
    var award = (JobEvent.Awarded) later.getFirst();

    Claim claim = Intakes.claimOf(submitted(1), award);

    var answer = store.add(new NewJob(submitted(1), null), claim).join();

    assertThat(store.history(job(1))).hasSize(2).isEqualTo(claim.historyOf(submitted(1)));
    assertThat(answer.jobs())
        .singleElement()
        .returns(store.history(job(1)), SchedulerEvent.Recovered::history);
    assertThat(store.find(job(1)).orElseThrow().worker()).isEqualTo(peer(1));
  }

  @Test
  void unknownJobIsNotFound() {
    assertThat(store.find(job(9))).isEmpty();
    assertThat(store.history(job(9))).isEmpty();
    assertThat(store.result(job(9))).isEmpty();
    assertThat(store.payload(job(9))).isEmpty();
    assertThatThrownBy(() -> store.append(concluded(refused(job(9), SELF)), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
  }

  @Test
  void jobHasTheStateAfterItsHistory() {
    Intakes.admit(store, submitted(1), null, null).join();
    Content result = content("done");
    List<JobEvent> later = historyOfASuccess(result);
    later.forEach(
        event -> store.append(event, event instanceof JobEvent.Concluded ? result : null).join());
    Job job = store.find(job(1)).orElseThrow();
    assertThat(job.status()).isEqualTo(JobStatus.SUCCEEDED);
    assertThat(job.worker()).isEqualTo(peer(1));
    assertThat(store.history(job(1))).hasSize(4).endsWith(later.getLast());
    assertThat(store.result(job(1))).contains(result);

    assertThat(store.payload(job(1))).contains(submitted(1).spec().payload());
  }

  @Test
  void sameKeyAndRequestGiveTheSameJob() {
    assertThat(store.recall(KEY, submitted(1).spec()::withId)).isEmpty();
    Intakes.admit(store, submitted(1), KEY, null).join();
    Job first = store.find(job(1)).orElseThrow();
    assertThat(store.recall(KEY, submitted(1).spec()::withId))
        .contains(new Submission.Repeated(first));
    assertThat(Intakes.admit(store, submitted(2), KEY, null).join())
        .isEqualTo(new Submission.Repeated(first));
    assertThat(store.find(job(2))).isEmpty();
  }

  @Test
  void sameKeyWithAnotherRequestIsAConflict() {
    Intakes.admit(store, submitted(1), KEY, null).join();
    JobRequest.Key other = new JobRequest.Key(KEY.value(), Digest.of(new byte[] {2}));
    assertThat(store.recall(other, submitted(1).spec()::withId))
        .contains(new Submission.KeyConflict(job(1)));
    assertThat(Intakes.admit(store, submitted(2), other, null).join())
        .isEqualTo(new Submission.KeyConflict(job(1)));
    assertThat(store.find(job(2))).isEmpty();
  }

  @Test
  void oneOfManyConcurrentRequestsWithOneKeyIsAdmitted() throws Exception {
    List<Callable<Submission>> racers = new ArrayList<>();
    for (int i = 0; i < 16; i++) {
      int number = i;
      racers.add(() -> Intakes.admit(store, submitted(number), KEY, null).join());
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Submission> answers = new ArrayList<>();
      for (var answer : threads.invokeAll(racers)) {
        answers.add(answer.get());
      }
      assertThat(answers).filteredOn(Submission.Accepted.class::isInstance).hasSize(1);
      assertThat(answers).filteredOn(Submission.Repeated.class::isInstance).hasSize(15);
    }
  }

  @Test
  void pagesHaveTheNewestJobsFirst() {
    for (int i = 1; i <= 5; i++) {
      Intakes.admit(store, submitted(i), null, null).join();
    }
    JobPage first = store.list(query(Map.of(), null, null, 2));
    assertThat(ids(first)).containsExactly(job(5), job(4));
    JobPage second = store.list(query(Map.of(), null, first.next(), 2));
    assertThat(ids(second)).containsExactly(job(3), job(2));
    JobPage last = store.list(query(Map.of(), null, second.next(), 2));
    assertThat(ids(last)).containsExactly(job(1));
    assertThat(last.next()).isNull();
  }

  @Test
  void fullLastPageHasNoNextPage() {
    Intakes.admit(store, submitted(1), null, null).join();
    assertThat(store.list(query(Map.of(), null, null, 1)).next()).isNull();
  }

  @Test
  void listFiltersByLabelAndStatus() {
    Intakes.admit(store, submitted(1, Map.of("team", "a", "env", "test")), null, null).join();
    Intakes.admit(store, submitted(2, Map.of("team", "b")), null, null).join();
    Intakes.admit(store, submitted(3, Map.of("team", "a")), null, null).join();
    store.append(concluded(refused(job(3), SELF)), null).join();
    assertThat(ids(store.list(query(Map.of("team", "a"), null, null, 10))))
        .containsExactly(job(3), job(1));
    assertThat(ids(store.list(query(Map.of(), JobStatus.REFUSED, null, 10))))
        .containsExactly(job(3));
  }

  @Test
  void pageOfAClientIsFullOfItsOwnJobs() {
    Intakes.admit(store, submittedBy(1, "ada"), null, null).join();
    Intakes.admit(store, submittedBy(2, "ada"), null, null).join();
    Intakes.admit(store, submittedBy(3, "adam"), null, null).join();
    Intakes.admit(store, submittedBy(4, "ben"), null, null).join();
    assertThat(ids(store.list(ofClient("ada")))).containsExactly(job(2), job(1));
  }

  protected static JobEvent.Submitted submittedBy(int number, String client) {
    JobSpec plain = submitted(number).spec();
    JobSpec spec =
        new JobSpec(plain.id(), plain.type(), plain.payload(), plain.options(), null, client);
    return new JobEvent.Submitted(spec.id(), CoordinationSamples.T0, spec, SELF);
  }

  protected static JobQuery ofClient(String name) {
    return JobQuery.builder(2).caller(Caller.named(name)).build();
  }

  @Test
  void pageHasJobsAndBatchesButNoChildren() {
    Intakes.admit(store, submitted(1), null, null).join();
    Intakes.admit(store, CoordinationSamples.submittedIn(2, job(2)), null, null).join();
    Intakes.admit(store, CoordinationSamples.submittedIn(3, job(2)), null, null).join();
    Intakes.admit(store, CoordinationSamples.submittedIn(4, job(5)), null, null).join();
    Intakes.admit(store, CoordinationSamples.submittedIn(5, job(5)), null, null).join();
    assertThat(ids(store.list(inScope(new JobQuery.Scope.Jobs()))))
        .containsExactly(job(5), job(2), job(1));
  }

  static List<JobEvent> historyOfASuccess(Content result) {
    AttemptId attempt = new AttemptId(job(1), 1);
    return List.of(
        new JobEvent.Awarded(
            job(1),
            CoordinationSamples.T0,
            attempt,
            peer(1),
            reservation(1),
            JobSamples.TOKEN,
            JobSamples.SLOT_ORIGIN,
            List.of(),
            false,
            null),
        new JobEvent.AttemptStarted(job(1), CoordinationSamples.T0, attempt, true),
        concluded(succeeded(job(1), peer(1), result)));
  }

  static JobQuery query(
      Map<String, String> labels, @Nullable JobStatus status, @Nullable JobId before, int limit) {
    return JobQuery.builder(limit)
        .statuses(status == null ? Set.of() : Set.of(status))
        .labels(labels)
        .before(before)
        .build();
  }

  private static JobQuery inScope(JobQuery.Scope scope) {
    return JobQuery.builder(10).scope(scope).build();
  }

  private static List<JobId> ids(JobPage page) {
    return page.jobs().stream().map(Job::id).toList();
  }
}
