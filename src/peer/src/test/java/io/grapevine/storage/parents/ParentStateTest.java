package io.grapevine.storage.parents;

import static io.grapevine.job.JobStatus.CANCELLED;
import static io.grapevine.job.JobStatus.FAILED;
import static io.grapevine.job.JobStatus.RUNNING;
import static io.grapevine.job.JobStatus.SUCCEEDED;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.storage.parents.ParentState.Phase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ParentStateTest {

  private static final Failure CANCELLATION = Failure.permanent(FailureCode.CANCELLED, "Enough.");
  private static final Failure DAMAGE = Failure.permanent(FailureCode.INTERNAL, "Damaged.");

  @Test
  void parentAndItsRetriesRepeatNoSuccessThroughCrashesAndCancellations() {
    for (int seed = 0; seed < 300; seed++) {
      try {
        new Lineage(new Random(seed)).retryUntilSuccess();
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("The lineage with seed " + seed + " has failed.", failure);
      }
    }
  }

  @Test
  void parentThatHasNotCheckedItsListEndsAtOnceWhenItIsCancelled() {
    ParentState state = ParentState.of("{}");

    state.askedToStop(CANCELLATION);

    assertThat(state.phase()).isEqualTo(Phase.ENDING);
    assertThat(state.keepsList()).isFalse();
    assertThat(state.isListFaulty()).isFalse();
  }

  @Test
  void damageReplacesACancellationAndDropsTheList() {
    ParentState state = ParentState.of("{}");
    state.checked(new ListSummary(2, false, 2));
    state.askedToStop(CANCELLATION);

    state.aborted(DAMAGE);
    state.askedToStop(CANCELLATION);

    assertThat(state.phase()).isEqualTo(Phase.ENDING);
    assertThat(state.stop()).isEqualTo(DAMAGE);
    assertThat(state.isListFaulty()).isTrue();
    assertThat(state.keepsList()).isFalse();
  }

  private static final class Child {
    final JobId id;
    JobStatus status = RUNNING;
    boolean isCounted;
    boolean isCancelled;

    Child(JobId id) {
      this.id = id;
    }
  }

  /** A parent and its retries, on a store in which any transaction may be lost in a crash. */
  private static final class Lineage {
    private final Random random;
    private final ListSummary summary;
    private final Set<Integer> succeededPlaces = new HashSet<>();
    private final List<Runnable> writes = new ArrayList<>();
    private final Map<Integer, Child> newestByPlace = new HashMap<>();
    private List<Child> children = new ArrayList<>();
    private int jobs;

    Lineage(Random random) {
      this.random = random;
      this.summary = new ListSummary(random.nextInt(7), random.nextBoolean(), 0);
    }

    void retryUntilSuccess() {
      for (int unlucky = random.nextInt(5); ; unlucky--) {
        ParentState end = run(unlucky > 0);
        assertThat(children).allMatch(child -> child.isCounted);
        if (end.stop() == null && end.firstFailed() == null) {
          assertThat(children)
              .hasSize(summary.children() + (summary.hasLastStep() ? 1 : 0))
              .allMatch(child -> child.status == SUCCEEDED);
          assertThat(end.counts(0).succeeded()).isEqualTo(summary.children());
          assertThat(end.keepsList()).isFalse();
          return;
        }
        assertThat(unlucky).as("a run without faults succeeds").isPositive();
        if (children.stream().anyMatch(child -> child.status == FAILED)) {
          assertThat(children)
              .anyMatch(child -> child.status == FAILED && child.id.equals(end.firstFailed()));
        }
        assertThat(end.isListFaulty()).isFalse();
        children.forEach(child -> newestByPlace.put(children.indexOf(child), child));
        children = new ArrayList<>();
      }
    }

    private ParentState run(boolean hasFaults) {
      int cancelledAt = hasFaults ? random.nextInt(16) : Integer.MAX_VALUE;
      String stored = "{}";
      for (int tick = 0; tick < 500; tick++) {
        endSomeChildren(hasFaults, tick >= cancelledAt);
        ParentState state = ParentState.of(stored);
        boolean isDue =
            Instant.EPOCH.equals(state.wakeAt(Instant.EPOCH, Instant.MAX))
                || (tick >= cancelledAt && state.stop() == null)
                || children.stream().anyMatch(child -> child.status != RUNNING && !child.isCounted);
        if (!isDue) {
          continue;
        }
        if (tick >= cancelledAt) {
          state.askedToStop(CANCELLATION);
        }
        count(state);
        boolean ends = step(state, tick >= cancelledAt);
        if (random.nextInt(4) > 0) {
          writes.forEach(Runnable::run);
          stored = state.toJson();
          if (ends) {
            writes.clear();
            assertThat(state.stop() != null).isEqualTo(tick >= cancelledAt);
            return state;
          }
        }
        writes.clear();
      }
      throw new AssertionError("The parent does not end: " + stored);
    }

    /** Once the parent is cancelled, only the children end that have been told so. */
    private void endSomeChildren(boolean hasFaults, boolean isCancelled) {
      for (Child child : children) {
        if (child.status == RUNNING && child.isCancelled == isCancelled && random.nextBoolean()) {
          child.status =
              hasFaults
                  ? List.of(SUCCEEDED, SUCCEEDED, FAILED, CANCELLED).get(random.nextInt(4))
                  : SUCCEEDED;
          if (child.status == SUCCEEDED) {
            succeededPlaces.add(children.indexOf(child));
          }
        }
      }
    }

    private void count(ParentState state) {
      for (Child child : children) {
        if (child.status != RUNNING && !child.isCounted) {
          var _ = state.ended(child.id, child.status, 1, false);
          writes.add(() -> child.isCounted = true);
        }
      }
    }

    /** Takes one step with a portion of one child, and returns whether it ends the parent. */
    private boolean step(ParentState state, boolean isCancelled) {
      switch (state.phase()) {
        case CHECKING -> state.checked(summary);
        case EXPANDING -> {
          assertThat(isCancelled).as("makes a child although it is cancelled").isFalse();
          assertThat(state.offset()).isEqualTo(children.size());
          var _ = adoptOrMake(state.made());
          state.expanded(1, state.offset() + 1);
        }
        case CANCELLING -> {
          Child next = children.get(state.cancelledUpTo());
          writes.add(() -> next.isCancelled = true);
          state.childrenCancelled(state.cancelledUpTo() + 1);
        }
        case WAITING -> {}
        case JOINING -> {
          assertThat(children)
              .hasSize(summary.children())
              .allMatch(child -> child.status == SUCCEEDED);
          if (!summary.hasLastStep()) {
            return true;
          }
          state.lastStepMade(adoptOrMake(state.made()));
        }
        case ENDING -> {
          return true;
        }
      }
      return false;
    }

    private JobId adoptOrMake(int place) {
      Child child = newestByPlace.get(place);
      if (child == null || child.status != SUCCEEDED) {
        assertThat(succeededPlaces).doesNotContain(place);
        return make();
      }
      writes.add(() -> child.isCounted = false);
      writes.add(() -> children.add(child));
      return child.id;
    }

    private JobId make() {
      Child child =
          new Child(JobId.parse("00000000-0000-7000-8000-%012d".formatted(++jobs)).orElseThrow());
      writes.add(() -> children.add(child));
      return child.id;
    }
  }
}
