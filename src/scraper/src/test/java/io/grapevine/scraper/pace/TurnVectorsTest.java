package io.grapevine.scraper.pace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Peers of version 0.1 send these bytes, so they never change. */
class TurnVectorsTest {
  @Test
  void turnMessagesKeepTheirBytes() {
    var request =
        TurnRequest.newBuilder().setSubject(ByteString.fromHex("abcd")).setIntervalMs(1_000);
    var answer = TurnAnswer.newBuilder().setWaitMs(500);

    assertThat(request.build().toByteArray()).asHexString().isEqualTo("0A02ABCD10E807");
    assertThat(answer.build().toByteArray()).asHexString().isEqualTo("08F403");
  }
}
