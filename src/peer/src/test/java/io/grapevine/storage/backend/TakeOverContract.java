package io.grapevine.storage.backend;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.StoreAccessException;
import io.grapevine.coordination.store.CallbackStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.scheduler.SchedulerEvent;
import io.grapevine.storage.JobStoreConfig;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Several requesters on one database: what one leaves unfinished, another one ends. */
abstract class TakeOverContract {
  private static final Duration LEASE = Duration.ofMillis(1_500);
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final List<AutoCloseable> opened = new ArrayList<>();

  /** A connection of one more requester to the one database of this test. */
  abstract Database database();

  private SqlJobStore requester(int number) {
    Database database = database();
    JobStoreConfig config = JobStores.config(Duration.ofDays(9_999), 1_000, 1 << 20, LEASE);
    SqlJobStore store = JobStores.open(database, peer(number), config, InstantSource.system());
    opened.add(store);
    return store;
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable store : opened) {
      store.close();
    }
  }

  @Test
  void callbackIsClaimedByExactlyOneOtherRequesterOnlyAfterItsOwnerStops() {
    JobStoreConfig longLease =
        JobStores.config(Duration.ofDays(9_999), 9, 1 << 20, Duration.ofHours(1));
    SqlJobStore owner = JobStores.open(database(), peer(1), longLease, InstantSource.system());
    storageOf(owner).callbacks().onAdded(() -> {});
    Intakes.admit(
            owner, StoredJobs.withCallback(submitted(1), "https://A.example:8/x?y"), null, null)
        .join();
    owner.append(refused(1), null).join();
    CallbackStore one = storageOf(requester(2)).callbacks();
    CallbackStore other = storageOf(requester(3)).callbacks();
    assertThat(one.pending(Set.of(), Set.of(), 9)).isEmpty();

    owner.close();

    assertThat(one.pendingByClient()).isEqualTo(Map.of("ada", 1));
    assertThat(one.pending(Set.of("a.example:8"), Set.of(), 9)).isEmpty();
    assertThat(one.pending(Set.of(), Set.of("ada"), 9)).isEmpty();
    CallbackStore.Entry due = one.pending(Set.of(), Set.of(), 9).getFirst();
    var attempt = due.with(due.status().attempted(Instant.EPOCH, Instant.EPOCH.plusSeconds(30)));
    assertThat(one.claim(List.of(attempt))).containsExactly(attempt);
    assertThat(other.claim(List.of(attempt))).isEmpty();
    assertThat(other.pending(Set.of(), Set.of(), 9)).containsExactly(attempt);
    one.record(attempt.with(attempt.status().delivered()));
    assertThat(other.pendingByClient()).isEmpty();
  }

  @Test
  void callbackOfARequesterWithoutACallbackSenderCanBeClaimedByOthersAtOnce() {
    SqlJobStore embedded = requester(1);
    Intakes.admit(embedded, StoredJobs.withCallback(submitted(1), "https://a.example"), null, null)
        .join();
    embedded.append(refused(1), null).join();

    CallbackStore other = storageOf(requester(2)).callbacks();
    CallbackStore.Entry due = other.pending(Set.of(), Set.of(), 9).getFirst();
    var attempt = due.with(due.status().attempted(Instant.EPOCH, Instant.EPOCH.plusSeconds(30)));

    assertThat(other.claim(List.of(attempt))).containsExactly(attempt);
  }

  @Test
  void jobOfADeadRequesterIsTakenOverOnce() {
    SqlJobStore gone = requester(1);
    for (int i = 1; i <= 20; i++) {
      Intakes.admit(gone, submitted(i), null, null).join();
    }
    JobEvent award = StoredJobs.success(5, content("x")).getFirst();
    gone.append(award, null).join();
    gone.append(refused(20), null).join();
    Successor one = new Successor();
    Successor other = new Successor();
    SqlJobStore first = requester(2);
    first.own(one);
    requester(3).own(other);
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(one.jobs().size() + other.jobs().size()).isEqualTo(19));
    Set<JobId> distinct = new HashSet<>(one.jobs());
    distinct.addAll(other.jobs());
    assertThat(distinct).hasSize(19);
    List<List<JobEvent>> histories = new ArrayList<>(one.histories);
    histories.addAll(other.histories);
    assertThat(histories).contains(List.of(submitted(5), award), List.of(submitted(6)));
    assertThat(first.unfinished()).hasSameElementsAs(one.histories);
  }

  @Test
  void claimedJobIsPassedToTheSchedulerAgainAfterAFault() {
    Intakes.admit(requester(1), submitted(1), null, null).join();
    Successor successor =
        new Successor() {
          private boolean hasFailed;

          @Override
          void takenOver(SchedulerEvent.Recovered job) {
            if (!hasFailed) {
              hasFailed = true;
              throw new IllegalStateException("the first one fails");
            }
            super.takenOver(job);
          }
        };
    requester(2).own(successor);
    await().atMost(PATIENCE).until(() -> successor.jobs().contains(job(1)));
  }

  @Test
  void fencedRequesterCannotWriteUntilItHasANewLease() {
    SqlJobStore slow = requester(1);
    Intakes.admit(slow, submitted(1), null, null).join();
    Successor successor = new Successor();
    SqlJobStore quick = requester(2);
    quick.own(successor);
    await().atMost(PATIENCE).until(() -> successor.jobs().contains(job(1)));
    assertThatThrownBy(() -> slow.append(refused(1), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    assertThat(slow.health().works()).isFalse();
    assertThatThrownBy(() -> Intakes.admit(slow, submitted(2), null, null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    Successor returned = new Successor();
    slow.own(returned);
    await().atMost(PATIENCE).until(() -> returned.regained.get() == 1);
    assertThat(returned.lost.get()).isEqualTo(1);
    assertThat(slow.unfinished()).isEmpty();
    Intakes.admit(slow, submitted(3), null, null).join();
    assertThat(slow.health()).isEqualTo(JobStore.Health.FINE);
    quick.append(refused(1), null).join();
    assertThat(slow.find(job(1)).orElseThrow().status()).isEqualTo(JobStatus.REFUSED);
  }

  @Test
  void jobsOfALivingRequesterAreNotTakenOver() {
    SqlJobStore living = requester(1);
    Successor self = new Successor();
    living.own(self);
    Intakes.admit(living, submitted(1), null, null).join();
    Intakes.admit(requester(3), submitted(2), null, null).join();
    Successor successor = new Successor();
    requester(2).own(successor);
    await().atMost(PATIENCE).until(() -> successor.jobs().size() + self.jobs().size() == 1);
    assertThat(living.unfinished()).contains(List.of(submitted(1)));
    living.append(refused(1), null).join();
  }

  @Test
  void restartedRequesterKeepsItsJobsAndFencesItsFormerProcess() {
    SqlJobStore former = requester(1);
    Intakes.admit(former, submitted(1), null, null).join();
    SqlJobStore restarted = requester(1);
    assertThat(restarted.unfinished()).containsExactly(List.of(submitted(1)));
    assertThatThrownBy(() -> former.append(refused(1), null).join())
        .hasCauseInstanceOf(StoreAccessException.class);
    restarted.append(refused(1), null).join();
  }

  @Test
  void awardIsNotStoredAfterAnotherRequesterHasAcceptedACancellation() {
    SqlJobStore owner = requester(1);
    Intakes.admit(owner, submitted(1), null, null).join();
    Intakes.admit(owner, submitted(2), null, null).join();
    var cancellation = new SchedulerEvent.CancelRequested(job(1), "not needed");
    requester(2).requestCancellations(List.of(cancellation));

    var late = owner.append(award(1), null);
    owner.append(award(2), null).join();

    assertThatThrownBy(late::join).hasCauseInstanceOf(StoreAccessException.class);
    assertThat(owner.unfinished())
        .containsExactly(List.of(submitted(1)), List.of(submitted(2), award(2)));
    assertThat(owner.cancellations()).containsExactly(cancellation);
  }

  private static JobEvent award(int number) {
    return StoredJobs.success(number, JobSamples.content("done")).getFirst();
  }

  @Test
  void stoppedRequesterIsDeletedAfterItsJobsWereTakenOver() {
    SqlJobStore stopped = requester(1);
    Intakes.admit(stopped, submitted(1), null, null).join();
    stopped.close();
    Successor successor = new Successor();
    SqlJobStore staying = requester(2);
    staying.own(successor);

    var owners =
        TestSql.reads(storageOf(staying).database())
            .sql("SELECT peer FROM owners")
            .query(String.class);
    await().atMost(PATIENCE).until(owners::list, List.of(peer(2).toString())::equals);
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(successor.jobs()).containsExactly(job(1)));
  }

  @Test
  void peerThatRunsNoJobsTakesNoneOver() {
    Intakes.admit(requester(1), submitted(1), null, null).join();
    Successor worker = new Successor(false);
    requester(2).own(worker);
    Successor requester = new Successor();
    requester(3).own(requester);
    await().atMost(PATIENCE).until(() -> requester.jobs().contains(job(1)));
    assertThat(worker.jobs()).isEmpty();
  }

  @Test
  void leaseIsRenewedDuringALongTakeOver() {
    SqlJobStore gone = requester(1);
    for (int i = 1; i <= 40; i++) {
      Intakes.admit(gone, submitted(i), null, null).join();
    }
    Successor slow =
        new Successor() {
          @Override
          void takenOver(SchedulerEvent.Recovered job) {
            LockSupport.parkNanos(LEASE.dividedBy(8).toNanos());
            super.takenOver(job);
          }
        };
    requester(2).own(slow);
    await().atMost(PATIENCE).until(() -> !slow.jobs().isEmpty());
    Successor witness = new Successor();
    requester(3).own(witness);
    await().atMost(PATIENCE).until(() -> slow.jobs().size() + witness.jobs().size() >= 40);
    assertThat(slow.lost).as("leases lost").hasValue(0);
    assertThat(slow.jobs()).noneMatch(witness.jobs()::contains);
  }

  /** Remembers what befell. */
  private static class Successor implements JobStore.Ownership {
    final List<List<JobEvent>> histories = new CopyOnWriteArrayList<>();
    final AtomicInteger lost = new AtomicInteger();
    final AtomicInteger regained = new AtomicInteger();
    final boolean mayClaim;

    Successor() {
      this(true);
    }

    Successor(boolean mayClaim) {
      this.mayClaim = mayClaim;
    }

    List<JobId> jobs() {
      return histories.stream().map(history -> history.getFirst().job()).toList();
    }

    @Override
    public boolean mayClaim() {
      return mayClaim;
    }

    void takenOver(SchedulerEvent.Recovered job) {
      histories.add(job.history());
    }

    @Override
    public void report(SchedulerEvent news) {
      if (news instanceof SchedulerEvent.Recovered job) {
        takenOver(job);
      }
    }

    @Override
    public void lost() {
      lost.incrementAndGet();
    }

    @Override
    public void regained() {
      regained.incrementAndGet();
    }
  }
}
