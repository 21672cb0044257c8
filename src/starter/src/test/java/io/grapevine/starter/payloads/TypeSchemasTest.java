package io.grapevine.starter.payloads;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import com.fasterxml.jackson.annotation.JsonRawValue;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import jakarta.validation.constraints.DecimalMin;
import jakarta.validation.constraints.Email;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Size;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

class TypeSchemasTest {
  private static final Payloads PAYLOADS =
      new Payloads(
          JsonMapper.builder().propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE).build());

  interface Update {}

  record Invoice(
      @NotBlank @Size(max = 40) @JsonPropertyDescription("Who pays.") String customerName,
      @Min(1) @Max(99) int quantity,
      @DecimalMin(value = "0.5", inclusive = false) BigDecimal price,
      @Email String mail,
      @Size(min = 1) List<String> tags,
      LocalDate due,
      @JsonFormat(pattern = "dd.MM.yyyy") LocalDate printed,
      Instant sent,
      LocalDateTime opened,
      Duration term,
      @JsonFormat(shape = JsonFormat.Shape.STRING) long id,
      @NotNull Path scan,
      Path logo,
      @NotNull(groups = Update.class) Long version,
      @JsonProperty(required = true) boolean paid) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Cash.class, name = "cash")
  })
  interface Payment {}

  record Card(@NotNull String number) implements Payment {}

  record Cash(int cents) implements Payment {}

  record Extensible(int id, @JsonAnyGetter Map<String, Object> others) {}

  record Open(
      Card card,
      Extensible extensible,
      @JsonRawValue String raw,
      @JsonFormat(pattern = "dd.MM.yyyy") List<LocalDate> days) {}

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          customer_name | {"type":"string","description":"Who pays.","minLength":1,"maxLength":40}
          quantity      | {"type":"integer","format":"int32","minimum":1,"maximum":99}
          price         | {"type":"number","exclusiveMinimum":0.5}
          mail          | {"type":"string","format":"email"}
          tags          | {"type":"array","items":{"type":"string"},"minItems":1}
          due           | {"type":"string","format":"date"}
          printed       | {"type":"string"}
          sent          | {"type":"string","format":"date-time"}
          opened        | {"type":"string"}
          term          | {"type":"string","format":"duration"}
          id            | {"type":"string"}
          scan          | {"type":"string","format":"binary"}
          """)
  void memberFollowsTheMapperAndItsAnnotations(String name, String schema) {
    assertThat(schemaOf(Invoice.class).path("properties").path(name)).hasToString(schema);
  }

  @Test
  void memberIsRequiredOnlyIfAnAnnotationAlwaysDemandsIt() {
    assertThat(schemaOf(Invoice.class).path("required"))
        .map(JsonNode::asString)
        .containsExactly("customer_name", "scan", "paid");
  }

  @Test
  void valueThatItsDeclaredMembersDoNotDescribeIsLeftOpen() {
    assertThat(schemaOf(Open.class).path("properties")).hasSize(4).allMatch(JsonNode::isEmpty);
  }

  private static JsonNode schemaOf(Class<?> type) {
    return PAYLOADS.schemas().of(PAYLOADS.json().constructType(type));
  }
}
