package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.util.Assert;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.util.StdConverter;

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
  @JsonSubTypes({@JsonSubTypes.Type(Cat.class), @JsonSubTypes.Type(Portrait.class)})
  interface Pet {}

  record Cat(String name) implements Pet {}

  record Portrait(Path file) implements Pet {
    Portrait {
      Assert.isTrue(Files.exists(file), "The file is missing");
    }
  }

  record Envelope<T>(T body) {}

  record Shelter(
      Envelope<Pet> boxed, @JsonTypeInfo(use = JsonTypeInfo.Id.NONE) Cat withoutTypeId) {}

  record Invoice(String number, @JsonUnwrapped Payment payment) {}

  record Receipt(@JsonValue Payment payment) {}

  @JsonSerialize(converter = Coin.ToPayment.class)
  record Coin(int cents) {
    static class ToPayment extends StdConverter<Coin, Payment> {
      @Override
      public Payment convert(Coin coin) {
        return new Payment();
      }
    }
  }

  record Stray(@JsonValue @JsonIgnoreProperties("name") Cat cat) {}

  static class Handlers {
    @JobHandler("invoice")
    int invoice(Invoice invoice) {
      return invoice.payment().cents;
    }

    @JobHandler("receipt")
    int receipt(Receipt receipt) {
      return receipt.payment().cents;
    }

    @JobHandler("coin")
    int coin(Coin coin) {
      return coin.cents();
    }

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

    @JobHandler(value = "numbered-pets", maxAttempts = 1)
    Envelope<Map<Long, Pet>> numberedPets(Map<Long, Pet> pets) {
      return new Envelope<>(pets);
    }

    @JobHandler(value = "boxed-pet", maxAttempts = 1)
    Optional<Pet> boxedPet(Envelope<Pet> pet) {
      return Optional.of(pet.body());
    }

    @JobHandler("json")
    JsonNode json(JsonNode payload) {
      return payload;
    }

    @JobHandler("boxed-payment")
    void boxedPayment(Envelope<Payment> payment) {}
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
  void subclassWithTypeInfoKeepsItsTypeIdInAGenericPayloadAndResult() throws Exception {
    Cat leo = new Cat("Leo");
    var numbered = new ParameterizedTypeReference<Envelope<Map<Long, Pet>>>() {};
    Shelter shelter = new Shelter(new Envelope<>(leo), leo);

    assertThat(jobs.await(jobs.submit("numbered-pets", Map.of(1L, leo)), PATIENCE).as(numbered))
        .isEqualTo(new Envelope<>(Map.of(1L, leo)));
    assertThat(jobs.await(jobs.submit("boxed-pet", shelter.boxed()), PATIENCE).as(Pet.class))
        .isEqualTo(leo);
    assertThat(jobs.await(jobs.submit("json", shelter), PATIENCE).as(JsonNode.class))
        .hasToString(
            """
            {"boxed":{"body":{"@type":"Cat","name":"Leo"}},"withoutTypeId":{"name":"Leo"}}\
            """);
  }

  @Test
  void subclassWhoseConstructorChecksItsFileIsAccepted(@TempDir Path folder) throws Exception {
    Pet portrait = new Portrait(Files.writeString(folder.resolve("leo.txt"), "Leo"));

    assertThat(jobs.await(jobs.submit("pet", portrait), PATIENCE).as(Pet.class))
        .isInstanceOf(Portrait.class);
  }

  @Test
  void payloadThatIsWrittenWithTheMembersOfAnotherClassIsAccepted() throws Exception {
    Invoice unwrapped = new Invoice("A1", new Payment());
    Receipt delegating = new Receipt(new Payment());

    assertThat(jobs.await(jobs.submit("invoice", unwrapped), PATIENCE).as(Integer.class))
        .isEqualTo(5);
    assertThat(jobs.await(jobs.submit("receipt", delegating), PATIENCE).as(Integer.class))
        .isEqualTo(5);
    assertThat(jobs.await(jobs.submit("coin", new Coin(5)), PATIENCE).as(Integer.class))
        .isEqualTo(5);
  }

  @Test
  void subclassInAnUnwrappedMemberIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.submit("invoice", new Invoice("A1", new Refund())))
        .withMessageContainingAll("Refund", "@JsonTypeInfo");
  }

  @Test
  void subclassWithTypeInfoOmitsThePropertiesThatItsOwnerIgnores() throws Exception {
    Stray stray = new Stray(new Cat("Leo"));

    assertThat(jobs.await(jobs.submit("json", stray), PATIENCE).as(JsonNode.class).has("name"))
        .isFalse();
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
    assertThatIllegalArgumentException()
        .isThrownBy(() -> jobs.submit("boxed-payment", new Envelope<>(new Refund())))
        .withMessageContaining("@JsonTypeInfo");
    assertThat(jobs.await(jobs.submit("payment", new Payment()), PATIENCE).as(Integer.class))
        .isEqualTo(5);
  }
}
