package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;

@Tag("slow")
class SubclassPayloadTest {
  private final TestApplications applications = new TestApplications();
  private final ConfigurableApplicationContext context =
      applications.start(List.of("grapevine.test=true"), Handlers.class);
  private final JobClient jobs = context.getBean(JobClient.class);

  static class Payment {
    public int cents = 5;
  }

  static class Refund extends Payment {
    public String reason = "broken";
  }

  record Statement(Map<String, List<Payment>> payments) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Cat.class))
  interface Pet {}

  record Cat(String name) implements Pet {}

  static class Handlers {
    @JobHandler("payment")
    int payment(Payment payment) {
      return payment.cents;
    }

    @JobHandler("statement")
    void statement(Statement statement) {}

    @JobHandler("pet")
    Pet pet(Pet pet) {
      return pet;
    }

    @JobHandler("pets")
    List<Pet> pets(List<Pet> pets) {
      return pets;
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void subclassWithTypeInfoArrivesWholeAloneAndInAList() throws Exception {
    Pet leo = new Cat("Leo");

    assertThat(jobs.await(jobs.submit("pet", leo), PATIENCE).as(Pet.class)).isEqualTo(leo);
    assertThat(jobs.await(jobs.submit("pets", List.of(leo)), PATIENCE).as(Pet[].class))
        .containsExactly(leo);
  }

  @Test
  void subclassWithoutTypeInfoIsRefusedAtAnyDepth() throws Exception {
    List<Payment> mixed = List.of(new Payment(), new Refund());

    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.submit("payment", new Refund()))
        .withMessageContainingAll("Refund", "@JsonTypeInfo");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.batch("payment", mixed))
        .withMessageContaining("@JsonTypeInfo");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.submit("statement", new Statement(Map.of("May", mixed))))
        .withMessageContaining("@JsonTypeInfo");
    assertThat(jobs.await(jobs.submit("payment", new Payment()), PATIENCE).as(Integer.class))
        .isEqualTo(5);
  }
}
