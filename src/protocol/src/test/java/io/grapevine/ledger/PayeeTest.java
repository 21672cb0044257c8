package io.grapevine.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PayeeTest {
  @Test
  void payeeTakesTheWorkersOwnPoolOnlyWithinTheDeployment() {
    assertThat(Payee.DEPLOYMENT.withOwnPool("gpu:a").toText()).isEqualTo("DEPLOYMENT:gpu:a");
    assertThat(Payee.parse("DEPLOYMENT:gpu:a").id()).isEqualTo("gpu:a");
    assertThat(Payee.pool("spot").withOwnPool("gpu")).isEqualTo(Payee.pool("spot"));
  }
}
