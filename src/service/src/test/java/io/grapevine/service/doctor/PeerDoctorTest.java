package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.monitoring.Finding;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PeerDoctorTest {
  @Test
  void doctorLooksAnewAtEachCall() {
    AtomicInteger looks = new AtomicInteger();
    PeerDoctor doctor =
        new PeerDoctor(List.of(() -> List.of(Finding.ok("look", "" + looks.incrementAndGet()))));

    assertThat(doctor.examine()).extracting(Finding::message).containsExactly("1");
    assertThat(doctor.examine()).extracting(Finding::message).containsExactly("2");
  }
}
