package io.grapevine.rest.server;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class OrderedExecutorTest {
  @Test
  void requestsBeginInOrderAlthoughTheSchedulerPrefersTheLatestThread() throws Exception {
    BlockingDeque<Runnable> threads = new LinkedBlockingDeque<>();
    OrderedExecutor executor = new OrderedExecutor(threads::addFirst);
    List<Integer> requests = IntStream.range(0, 100).boxed().toList();
    List<Integer> begun = new ArrayList<>();
    requests.forEach(request -> executor.execute(() -> begun.add(request)));
    while (begun.size() < requests.size()) {
      requireNonNull(threads.poll(30, TimeUnit.SECONDS)).run();
    }
    assertThat(begun).isEqualTo(requests);
  }
}
