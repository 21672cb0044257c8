package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import org.junit.jupiter.api.Test;

class DoctorTest extends RestTest {
  @Test
  void findingHasAdvice() throws Exception {
    assertThat(json(get("/api/v1/doctor")).path("findings").get(0).toString())
        .isEqualTo(
            "{\"severity\":\"WARNING\",\"subject\":\"peer attic\",\"message\":\"It cannot be"
                + " dialled.\",\"advice\":\"Open its port.\",\"waitingType\":null}");
  }
}
