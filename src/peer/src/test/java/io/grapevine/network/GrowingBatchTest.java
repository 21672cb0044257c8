package io.grapevine.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.testing.Runners;
import io.grapevine.testing.Settings;
import io.grapevine.work.BatchPlanner;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.WorkResult;
import io.grapevine.work.runner.HandlerCatalog;
import io.grapevine.work.runner.HandlerRunner;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** A work type of a user adds items to its batch, with the interface of work types alone. */
class GrowingBatchTest {
  private static final WorkType TYPE = new WorkType("tree");

  /** Number n leads to 2n, 2n + 1 and back to 1. Number 3 fails. */
  private record Tree(BatchPlan plan) implements BatchPlanner {
    @Override
    public WorkType type() {
      return TYPE;
    }

    @Override
    public String description() {
      return "Walks a tree without an end.";
    }

    @Override
    public String payloadSchema() {
      return "{\"type\":\"integer\"}";
    }

    @Override
    public String example() {
      return "1";
    }

    @Override
    public BatchPlan plan(Content items) {
      return plan;
    }

    @Override
    public WorkResult run(WorkContext job) {
      int number = job.payloadAs(Integer.class);
      if (number == 3) {
        throw WorkFailedException.permanent("bad luck");
      }
      return WorkResult.json(List.of(2 * number, 2 * number + 1, 1));
    }
  }

  private static class Children implements BatchPlan {
    private final Growth growth;

    Children(int maxItems, int maxDepth) {
      growth = new Growth(maxItems, maxDepth);
    }

    @Override
    public Growth growth() {
      return growth;
    }

    @Override
    public List<Further> further(String item, String result) {
      return JsonMapper.shared()
          .readTree(result)
          .valueStream()
          .map(next -> new Further(next.toString(), true))
          .toList();
    }
  }

  @Test
  void batchGrowsToItsDepthWithEachItemOnce() throws Exception {
    assertThat(lines(new Children(100, 1)))
        .containsExactlyInAnyOrder("1 [2,3,1]", "2 [4,5,1]", "3 WORK_FAILED");
  }

  @Test
  void batchGrowsToItsMostItemsAndNamesOneThatFails() throws Exception {
    assertThat(lines(new Children(20, 100))).hasSize(20).contains("3 WORK_FAILED");
  }

  @Test
  void planThatCrashesDoesNotStopItsBatch() throws Exception {
    BatchPlan broken =
        new Children(100, 1) {
          @Override
          public String group(String item) {
            throw new NoClassDefFoundError("a/Library");
          }

          @Override
          public String item(String key) {
            throw new IllegalStateException("oh");
          }
        };
    assertThat(lines(broken)).filteredOn(line -> line.contains("INPUT_REJECTED")).hasSize(2);
  }

  /** Runs a batch that begins with the number 1. */
  private static List<String> lines(BatchPlan plan) throws Exception {
    HandlerCatalog catalog = new HandlerCatalog(List.of(new Tree(plan)));
    Map<WorkType, Integer> slots = Map.of(TYPE, 2);
    HandlerRunner runner = Runners.of(catalog, slots);
    try (TestPeer peer =
        TestPeer.withStore(
            setup -> setup.catalog(catalog).worker(Settings.worker(slots).config(), runner))) {
      Content items = Content.of(ListTypes.ITEMS, "1\n".getBytes(UTF_8));
      Submission answer =
          peer.coordination.submit(new JobRequest(TYPE, items, JobOptions.DEFAULTS, "", null));
      JobId batch = ((Submission.Accepted) answer).job().id();
      assertThat(peer.finished(batch).status()).isEqualTo(JobStatus.SUCCEEDED);
      return peer.ended(batch, 0).stream()
          .map(
              item ->
                  item.key()
                      + " "
                      + (item.failure() == null
                          ? item.result().get().bytes().text()
                          : item.failure().code()))
          .toList();
    }
  }
}
