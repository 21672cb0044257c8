package io.grapevine.rest.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchKindsTest {
  private record Sweeps(String name, String path) implements BatchKind {
    @Override
    public boolean describes(Content payload) {
      return false;
    }

    @Override
    public List<PayloadError> errorsOfSubmission(List<PayloadError> ofItems) {
      return ofItems;
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/api/v1/sweeps, /api/v1/batches",
    "/api/v1/sweeps/7/results, /api/v1/batches/7/results",
    "/api/v1/sweepstakes/7, /api/v1/sweepstakes/7",
    "/api/v1/jobs/7, /api/v1/jobs/7"
  })
  void callOfAKindIsForwardedAsOneOfBatches(String path, String forwarded) {
    BatchKinds kinds = new BatchKinds(List.of(new Sweeps("sweep", "/api/v1/sweeps")));
    assertThat(kinds.asBatchPath(path)).isEqualTo(forwarded);
  }
}
