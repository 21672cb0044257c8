package io.grapevine.run.send;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
  private long nanos;

  @Test
  void barIsSilentForASecondAndThenShowsBytesRateAndTimeLeft() {
    List<String> lines = new ArrayList<>();
    ProgressBar bar = new ProgressBar("run 7 sends", lines::add, () -> nanos);
    bar.expect(500_000_000);

    nanos = 900_000_000;
    bar.advance(100_000_000);
    nanos = 2_000_000_000;
    bar.advance(100_000_000);
    bar.advance(1);

    assertThat(lines)
        .containsExactly("run 7 sends [===     ] 200 MB of 500 MB, 100 MB/s, 3.0 s left");
  }

  @Test
  void barPromisesNoTimeFromItsFirstBytes() {
    List<String> lines = new ArrayList<>();
    ProgressBar bar = new ProgressBar("run 7 sends", lines::add, () -> nanos);
    bar.expect(500_000_000);
    nanos = 2_000_000_000;
    bar.advance(11_000);

    assertThat(lines).containsExactly("run 7 sends [        ] 11 kB of 500 MB");
  }
}
