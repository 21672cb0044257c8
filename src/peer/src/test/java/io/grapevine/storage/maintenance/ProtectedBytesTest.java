package io.grapevine.storage.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ProtectedBytesTest {
  @Test
  void noClientIsStoppedBelowTheLimit() {
    assertThat(stopped(70, 28, 1)).isEmpty();
  }

  @Test
  void clientThatStoresMostIsStoppedAtTheLimit() {
    assertThat(stopped(70, 29, 1)).containsExactly("a");
    assertThat(stopped(700, 49, 1)).containsExactly("a");
  }

  @Test
  void secondClientIsStoppedAtItsFairShareSoTwoClientsCannotOvertakeEachOther() {
    assertThat(stopped(70, 50, 1)).containsExactly("a", "b");
  }

  private static Stream<String> stopped(long a, long b, long c) {
    var bytes = new ProtectedBytes(Map.of("a", a, "b", b, "c", c), 100);
    return Stream.of("a", "b", "c", "new").filter(bytes::exceedsShare);
  }
}
