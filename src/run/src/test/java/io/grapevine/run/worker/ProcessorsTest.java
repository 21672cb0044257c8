package io.grapevine.run.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProcessorsTest {
  private static final OptionalInt UNNAMED = OptionalInt.empty();

  private static Processors machine(int cpus, int lent) {
    BitSet all = new BitSet();
    all.set(0, cpus);
    return new Processors(all, all.stream().boxed().toList(), lent);
  }

  @Test
  void runWithoutANumberYieldsToBookingsAndGetsTheProcessorsBack() {
    Processors processors = machine(8, 8);
    Processors.Booking run = processors.new Booking().book(UNNAMED, 1);
    assertThat(run.affinity().cardinality()).isEqualTo(8);
    assertThat(run.threads()).isEmpty();

    try (var booked = processors.new Booking().book(OptionalInt.of(5), 1);
        var second = processors.new Booking().book(UNNAMED, 1)) {
      assertThat(run.affinity()).hasToString("{0, 7}");
      assertThat(second.affinity()).hasToString("{6, 7}");
      assertThat(booked.affinity().cardinality()).isEqualTo(8);
      assertThat(booked.threads()).hasValue(5);
    }

    assertThat(run.affinity().cardinality()).isEqualTo(8);
  }

  @ParameterizedTest
  @CsvSource({"0, 2, 8", "0, 5, 3", "0, 1000, 1", "12, 2, 2"})
  void itemsOfASweepGetEqualShares(int booked, int items, int share) {
    Processors processors = machine(16, 16);
    processors.new Booking().book(OptionalInt.of(booked), 1);

    assertThat(
            IntStream.range(0, 2)
                .mapToObj(_ -> processors.new Booking().book(UNNAMED, items).threads()))
        .containsOnly(OptionalInt.of(share));
  }

  @Test
  void runKeepsAProcessorOnAMachineThatIsOverbooked() {
    Processors processors = machine(2, 4);
    processors.new Booking().book(OptionalInt.of(5), 1);

    assertThat(processors.new Booking().book(UNNAMED, 1).affinity()).hasToString("{1}");
  }

  @Test
  void quotaOfACgroupLimitsTheThreadsButNotTheCpus() {
    Processors.Booking run = machine(64, 2).new Booking().book(UNNAMED, 1);

    assertThat(run.affinity().cardinality()).isEqualTo(64);
    assertThat(run.threads()).hasValue(2);
  }

  @Test
  void noRunGoesBeyondWhatTheOwnerLends() {
    Processors processors = Processors.ofThisMachine(1, -7);
    Processors.Booking run = processors.new Booking().book(UNNAMED, 1);

    assertThat(run.threads().orElse(run.affinity().cardinality())).isOne();
    assertThat(processors.new Booking().book(OptionalInt.of(1), 1).affinity())
        .isEqualTo(run.affinity());
  }
}
