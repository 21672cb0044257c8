package io.grapevine.network;

import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.store.InMemoryJobStore;
import io.grapevine.coordination.store.JobStore;
import io.grapevine.job.data.DamagedDataException;
import io.grapevine.libp2p.identity.KeyPair;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A worker and a requester on loopback that meet again. */
@Tag("slow")
class AttemptChecksTest {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final CountDownLatch end = new CountDownLatch(1);

  @Test
  void workerStopsAnAttemptThatItsRequesterNoLongerHas() throws Exception {
    workerStopsWhenItsRequesterIsBackWith(new InMemoryJobStore());
  }

  @Test
  void workerStopsAnAttemptWhoseJobIsDamagedAtItsRequester() throws Exception {
    JobStore empty = new InMemoryJobStore();
    InvocationHandler damaged =
        (_, method, arguments) -> {
          if (method.getName().equals("find")) {
            throw new UncheckedIOException(new DamagedDataException("the history is damaged"));
          }
          return method.invoke(empty, arguments);
        };
    workerStopsWhenItsRequesterIsBackWith(
        (JobStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {JobStore.class}, damaged));
  }

  private void workerStopsWhenItsRequesterIsBackWith(JobStore store) throws Exception {
    KeyPair identity = KeyPair.generate(new SecureRandom());
    ScriptedRunner.Script endless =
        payload -> {
          end.await();
          return payload;
        };
    try (TestPeer worker = TestPeer.worker(Networks.OWN, endless, Duration.ZERO);
        TestPeer before = TestPeer.of(() -> Networks.own(identity), setup -> setup)) {
      before.connect(worker);
      before.submit(ScriptedRunner.ECHO, "for ever", Duration.ofMinutes(10));
      await().atMost(PATIENCE).until(() -> running(worker) == 1);
      before.kill();

      try (TestPeer after = TestPeer.requester(identity, store)) {
        after.connect(worker);

        await().atMost(PATIENCE).until(() -> running(worker) == 0);
      }
    } finally {
      end.countDown();
    }
  }

  private static int running(TestPeer worker) {
    return worker.coordination.snapshot().running();
  }
}
