package io.grapevine.service.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Peers of version 0.1 send these bytes, so they never change. */
class CheckupVectorsTest {
  @Test
  void checkupKeepsItsBytes() {
    var checkup = Checkup.newBuilder().setTime(1_000).setOpen(false);

    assertThat(checkup.build().toByteArray()).asHexString().isEqualTo("08E8071000");
  }
}
