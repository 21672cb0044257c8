package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.springframework.boot.web.server.context.WebServerApplicationContext;

class PeerDrainTest {
  @Test
  void drainEndsBeforeTheWebServerStops() {
    assertThat(new PeerDrain(List.of()).getPhase())
        .isGreaterThan(WebServerApplicationContext.GRACEFUL_SHUTDOWN_PHASE);
  }

  @Test
  void allPeersDrainAtTheSameTime() {
    CountDownLatch bothDrain = new CountDownLatch(2);
    Callable<Void> peer =
        () -> {
          bothDrain.countDown();
          bothDrain.await();
          return null;
        };
    PeerDrain drain = new PeerDrain(List.of(peer, peer));
    drain.start();
    drain.stop();
    assertThat(bothDrain.getCount()).isZero();
    assertThat(drain.isRunning()).isFalse();
  }
}
