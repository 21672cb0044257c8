package io.grapevine.rest.server;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.mock.env.MockEnvironment;

class ConnectionLimitTest {

  @ParameterizedTest
  @CsvSource({"16, 64", "256, 399", "65536, 8192"})
  void limitFollowsTheHeap(long heapMib, int limit) {
    assertThat(ConnectionLimit.of(new MockEnvironment(), heapMib << 20)).isEqualTo(limit);
  }

  @Test
  void limitOfTheOperatorHoldsWhateverTheHeap() {
    var settings = new MockEnvironment().withProperty("server.tomcat.max-connections", "8192");

    assertThat(ConnectionLimit.of(settings, 256 << 20)).isEqualTo(8192);
  }
}
