package io.grapevine.job.message;

import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.JobSamples;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SampleTest {
  private static final List<PeerId> PEERS =
      IntStream.range(0, 20_000).mapToObj(JobSamples::peer).toList();

  @Test
  void wholeRingIncludesAllPeers() {
    assertThat(PEERS).allMatch(Sample.ALL::includes).allMatch(Sample.ALL::wantsRefusalOf);
  }

  @ParameterizedTest
  @CsvSource({"0, 10000", "300000, 100000", "999000, 500000"})
  void sampleIncludesAboutItsShareOfThePeers(int start, int width) {
    long included = PEERS.stream().filter(new Sample(start, width, 1)::includes).count();

    assertThat(included).isBetween(width / 50L * 8 / 10, width / 50L * 12 / 10);
  }

  @Test
  void widerSampleContainsTheNarrowerOne() {
    Sample wide = new Sample(990_000, 80_000, 20_000);

    assertThat(PEERS.stream().filter(new Sample(990_000, 20_000, 1)::includes))
        .allMatch(wide::includes)
        .containsExactlyElementsOf(PEERS.stream().filter(wide::wantsRefusalOf).toList());
  }

  @ParameterizedTest
  @CsvSource({"-1, 1, 1", "1000000, 1, 1", "0, 1000001, 1", "0, 5, 6", "0, 5, 0"})
  void sampleOutsideTheRingIsRejected(int start, int width, int refusalWidth) {
    assertThatIllegalArgumentException().isThrownBy(() -> new Sample(start, width, refusalWidth));
  }

  /** Values of an independent computation. */
  @Test
  void hashIsFixedForAllVersions() {
    assertThat(Sample.hash(1, peer(3))).isEqualTo(-6981121702201244703L);
    assertThat(Sample.hash(2, peer(3))).isEqualTo(7682265587834946656L);
  }
}
