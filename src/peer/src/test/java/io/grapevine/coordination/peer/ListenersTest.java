package io.grapevine.coordination.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.CoordinationListener;
import io.grapevine.coordination.monitoring.CoordinationListener.Dropped;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListenersTest {

  @Test
  void failedListenerDoesNotStopTheOthers() {
    List<Dropped> heard = new ArrayList<>();
    CoordinationListener failing =
        new CoordinationListener() {
          @Override
          public void eventDropped(Dropped kind) {
            throw new IllegalStateException("broken");
          }
        };
    CoordinationListener hearing =
        new CoordinationListener() {
          @Override
          public void eventDropped(Dropped kind) {
            heard.add(kind);
          }
        };
    Listeners listeners = new Listeners(List.of(failing, hearing, failing));

    listeners.eventDropped(Dropped.GOSSIP);

    assertThat(heard).containsExactly(Dropped.GOSSIP);
    assertThat(listeners.failures()).isEqualTo(2);
  }
}
