package io.grapevine.os;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class GpuPoolTest {
  private static final List<NvidiaGpus.Device> THREE =
      Stream.of("4", "5", "6").map(it -> new NvidiaGpus.Device(it, "L4")).toList();

  private final GpuPool pool = new GpuPool(THREE, Map.of());

  @Test
  void wholeGpuGoesToOneTakerAtATime() {
    GpuPool.Lease first = pool.take(1).orElseThrow();
    assertThat(take(pool, 2, 1)).containsExactly("5,6", "none");

    first.close();

    assertThat(take(pool, 2, 1)).containsExactly("none", "4");
  }

  @Test
  void fractionsShareAGpuAndLeaveOthersWhole() {
    assertThat(take(pool, 0.5, 1, 0.25, 0.25, 1, 0.1))
        .containsExactly("4", "5", "4", "4", "6", "none");
  }

  @Test
  void tenTenthsFitOneGpu() {
    assertThat(take(pool, DoubleStream.generate(() -> 0.1).limit(10).toArray())).containsOnly("4");
  }

  @Test
  void fractionIsNeverSpreadOverGpus() {
    assertThat(take(pool, 0.6, 0.6, 0.6, 0.6)).containsExactly("4", "5", "6", "none");
  }

  @Test
  void whatSlotsHoldIsNotHandedOutAgain() {
    var _ = take(pool, 1, 0.5);

    GpuPool rest = new GpuPool(THREE, pool.taken());

    assertThat(rest.size()).isEqualTo(1.5);
    assertThat(take(rest, 1, 1, 0.5)).containsExactly("6", "none", "5");
  }

  private static List<String> take(GpuPool from, double... amounts) {
    return DoubleStream.of(amounts)
        .mapToObj(it -> from.take(it).map(GpuPool.Lease::devices).orElse("none"))
        .toList();
  }
}
