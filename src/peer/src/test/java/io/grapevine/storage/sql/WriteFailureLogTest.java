package io.grapevine.storage.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WriteFailureLogTest {
  /** Near the end of the range, for nothing is known of where such times begin. */
  private static final long START = Long.MAX_VALUE - TimeUnit.SECONDS.toNanos(1);

  private static final long QUIET = WriteFailureLog.QUIET.toSeconds();

  private final WriteFailureLog log = new WriteFailureLog("x.db");

  @Test
  void successfulWritesAreNotLogged() {
    assertThat(log.written(at(0))).isNull();
  }

  @Test
  void failureAndRecoveryAreLoggedOnceEach() {
    assertThat(log.failed(3, "no room", at(0))).isEqualTo("Writes are failing: no room");
    assertThat(log.failed(1, "no room", at(1))).isNull();
    assertThat(log.written(at(QUIET))).isNull();
    assertThat(log.written(at(1 + QUIET)))
        .isEqualTo("The store x.db is working again, after 4 failed writes");
    assertThat(log.written(at(2 + QUIET))).isNull();
    assertThat(log.failed(1, "away", at(2 + QUIET))).isEqualTo("Writes are failing: away");
    assertThat(log.written(at(2 + 2 * QUIET)))
        .isEqualTo("The store x.db is working again, after 1 failed writes");
  }

  @Test
  void alternatingFailuresAreLoggedOnce() {
    assertThat(log.failed(1, "no room", at(0))).isNotNull();
    for (int second = 1; second < 100; second++) {
      assertThat(log.written(at(second))).isNull();
      assertThat(log.failed(1, "no room", at(second))).isNull();
    }
    assertThat(log.written(at(99 + QUIET)))
        .isEqualTo("The store x.db is working again, after 100 failed writes");
  }

  @Test
  void failureAfterAQuietRecoveryIsLoggedAgain() {
    assertThat(log.failed(3, "away", at(0))).isNotNull();
    assertThat(log.written(at(1))).isNull();
    assertThat(log.failed(1, "away", at(QUIET))).isEqualTo("Writes are failing: away");
    assertThat(log.written(at(2 * QUIET)))
        .isEqualTo("The store x.db is working again, after 1 failed writes");
  }

  @Test
  void slowFailuresAreLoggedOnce() {
    assertThat(log.failed(1, "frozen", at(0))).isNotNull();
    assertThat(log.failed(1, "frozen", at(10 * QUIET))).isNull();
    assertThat(log.failed(1, "frozen", at(20 * QUIET))).isNull();
  }

  private static long at(long second) {
    return START + TimeUnit.SECONDS.toNanos(second);
  }
}
