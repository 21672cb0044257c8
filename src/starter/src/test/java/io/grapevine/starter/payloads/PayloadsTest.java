package io.grapevine.starter.payloads;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.JsonValue;
import com.fasterxml.jackson.annotation.JsonView;
import io.grapevine.client.JobId;
import io.grapevine.job.Content;
import io.grapevine.work.runner.JsonSchema;
import java.math.BigDecimal;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Month;
import java.time.OffsetDateTime;
import java.time.Year;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.ser.std.ToStringSerializer;

@SuppressWarnings({
  "NullAway",
  "ArrayRecordComponent"
}) // Payloads are the classes of any application.
class PayloadsTest {
  private static final Payloads PAYLOADS = new Payloads(JsonMapper.shared());

  enum Plain {
    CAT
  }

  enum Worded {
    CAT;

    @Override
    public String toString() {
      return "a cat";
    }
  }

  enum Numbered {
    CAT;

    @JsonValue
    int number() {
      return 7;
    }
  }

  record Pet(String name, int age, Plain kind, List<String> tags) {}

  record Enums(Worded worded, Numbered numbered, DayOfWeek day, Month month) {}

  record Times(Instant at, LocalDate day, ZonedDateTime zoned, Duration length, Year year) {}

  record Values(byte[] bytes, UUID id, BigDecimal price, URI link, char letter, char[] letters) {}

  record Numbers(double ratio, Float share, long count) {}

  record Containers(Map<Plain, Pet> map, Optional<Pet> maybe, Set<Pet> set, Object any) {}

  record Email(@JsonValue String text) {}

  record Tree(String name, List<Tree> children, Tree parent) {}

  record Grid(List<List<Integer>> rows, List<Plain> kinds) {}

  record Nothing() {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  static class Cat {
    public int lives = 9;
  }

  record Box<T>(T content) {}

  record Annotated(
      @JsonProperty("pet_name") String name,
      @JsonFormat(shape = JsonFormat.Shape.STRING) int weight,
      @JsonSerialize(using = ToStringSerializer.class) long id,
      @JsonUnwrapped Pet pet) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes(@JsonSubTypes.Type(Dog.class))
  sealed interface Animal {}

  record Dog(String name) implements Animal {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY)
  @JsonSubTypes(@JsonSubTypes.Type(Truck.class))
  static class Car {
    public int wheels = 4;
  }

  static class Truck extends Car {
    public int load = 7;
  }

  record Owner(Animal animal, List<Animal> animals, Car car, Email email, Box<Pet> box) {}

  /** The field has another type than the property. */
  static class Visit {
    private long day;
    private String note = "";

    public LocalDate getDay() {
      return LocalDate.ofEpochDay(day);
    }

    public void setDay(LocalDate day) {
      this.day = day.toEpochDay();
    }

    public String getNote() {
      return note;
    }

    public void setNote(String note) {
      this.note = note;
    }
  }

  static Stream<Object> payloads() {
    Pet leo = new Pet("Leo", 3, Plain.CAT, Arrays.asList("old", null));
    Dog rex = new Dog("Rex");
    return Stream.of(
        "text",
        7,
        Plain.CAT,
        leo,
        new Pet(null, 0, null, null),
        new Enums(Worded.CAT, Numbered.CAT, DayOfWeek.MONDAY, Month.MAY),
        new Enums(null, null, null, null),
        new Times(
            Instant.EPOCH,
            LocalDate.EPOCH,
            Instant.EPOCH.atZone(ZoneId.of("Europe/Berlin")),
            Duration.ofDays(1),
            Year.of(2000)),
        new Values(
            new byte[] {1},
            new UUID(1, 2),
            BigDecimal.TEN,
            URI.create("a:b"),
            'a',
            new char[] {'a'}),
        new Numbers(0.5, 1f, Long.MAX_VALUE),
        new Numbers(Double.NaN, Float.POSITIVE_INFINITY, 0),
        new Containers(Map.of(Plain.CAT, leo), Optional.of(leo), Set.of(leo), 1),
        new Containers(Map.of(), Optional.empty(), Set.of(), null),
        new Email("ada@example.org"),
        new Tree("root", List.of(new Tree("leaf", List.of(), null)), null),
        new Box<>(leo),
        new Annotated("Leo", 3, 4, leo),
        rex,
        new Truck(),
        new Owner(rex, List.of(rex), new Truck(), new Email("a"), new Box<>(leo)),
        new Owner(null, Arrays.asList(rex, null), new Car(), null, null),
        new Grid(List.of(Arrays.asList(1, null)), Arrays.asList(Plain.CAT, null)),
        new Visit(),
        new Nothing(),
        new Cat(),
        new JobId(new UUID(1, 2)),
        arguments((Object) new Pet[] {leo, null}));
  }

  @ParameterizedTest
  @MethodSource("payloads")
  void payloadArrivesAsItWasWrittenAndHasASchema(Object payload) {
    String json = write(payload);

    assertThat(write(read(json, payload.getClass()))).isEqualTo(json);
    assertThat(schema(payload.getClass())).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"7", "[]", "{\"age\":\"old\"}", "{\"kind\":\"DOG\"}", "{\"tags\":[{}]}"})
  void schemaDescribesTheTypesOfMembers(String wrong) {
    assertThat(schema(Pet.class).check(JsonMapper.shared().readTree(wrong))).isNotEmpty();
  }

  @Test
  void payloadMayLackAPrimitiveAndHaveAnUnknownMember() {
    assertThat(read("{\"name\":\"Leo\",\"color\":\"red\"}", Pet.class))
        .isEqualTo(new Pet("Leo", 0, null, null));
  }

  record Meeting(OffsetDateTime offset, ZonedDateTime zoned) {}

  @Test
  void timesKeepTheirOffsetAndZone() {
    ZonedDateTime time = Instant.EPOCH.atZone(ZoneId.of("Asia/Kolkata"));
    Meeting meeting = new Meeting(time.toOffsetDateTime(), time);

    assertThat(read(write(meeting), Meeting.class)).isEqualTo(meeting);
  }

  static class Hidden {
    String name = "Leo";
  }

  @Test
  void payloadIsNeverEmptiedWithoutAnError() {
    assertThatIllegalArgumentException().isThrownBy(() -> write(new Hidden()));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read("{\"pet_name\":\"Leo\"}", Pet.class))
        .withMessageContaining("would lose its value at pet_name");
  }

  static class Forgetful {
    public String email;

    public String getName() {
      return null;
    }
  }

  record Shelter(List<Forgetful> guests) {}

  @Test
  void rejectionNamesTheFieldThatWouldBeLost() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> read("{\"guests\":[{\"name\":\"Leo\"}]}", Shelter.class))
        .withMessageContaining("would lose its value at guests[0].name");
  }

  @JsonIgnoreProperties(value = "editor", allowGetters = true)
  static class Audited {
    public String email = "";
    public String editor;
    private String deletedBy;

    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public Forgetful createdBy;

    @JsonProperty
    public String getDeletedBy() {
      return deletedBy;
    }

    @JsonIgnore
    public void setDeletedBy(String name) {
      deletedBy = name;
    }
  }

  record Entry(
      Audited audited, @JsonProperty(access = JsonProperty.Access.READ_ONLY) String seenBy) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readOnlyPropertiesAreLeftUnread(boolean isSnakeCase) {
    Payloads payloads =
        new Payloads(
            JsonMapper.builder()
                .propertyNamingStrategy(isSnakeCase ? PropertyNamingStrategies.SNAKE_CASE : null)
                .enable(DeserializationFeature.FAIL_ON_IGNORED_PROPERTIES)
                .build());
    Audited audited = new Audited();
    audited.email = "ada@example.com";
    audited.editor = "bob";
    audited.setDeletedBy("eve");
    audited.createdBy = new Forgetful() {};
    audited.createdBy.email = "system@example.com";
    Entry sent = new Entry(audited, "carl");

    Entry arrived = (Entry) transfer(payloads, sent);

    assertThat(arrived.seenBy()).isNull();
    assertThat(arrived.audited())
        .hasFieldOrPropertyWithValue("email", "ada@example.com")
        .hasAllNullFieldsOrPropertiesExcept("email");
  }

  record Account(@JsonView(Pet.class) String name, @JsonView(Shelter.class) String iban, int age) {}

  @Test
  void defaultViewOfTheMapperDropsNoMember() {
    Account account = new Account("Ada", "DE02", 36);

    assertThat(transfer(new Payloads(JsonMapper.builder().defaultView(Pet.class).build()), account))
        .isEqualTo(account);
  }

  private static Object transfer(Payloads payloads, Object value) {
    var type = payloads.json().constructType(value.getClass());
    payloads.requireWhole(value, type);
    return payloads.read(payloads.write(value, new PathModule.Written()), type, _ -> List.of());
  }

  @Test
  void payloadWithOnlyDefaultValuesIsNotMistakenForDataLoss() {
    assertThat(read("{\"ratio\":0,\"count\":0}", Numbers.class)).isEqualTo(new Numbers(0, null, 0));
  }

  private static JsonSchema schema(Class<?> type) {
    return JsonSchema.compile(
        PAYLOADS.schemas().of(PAYLOADS.json().constructType(type)).toString());
  }

  private static String write(Object payload) {
    return PAYLOADS.write(payload, new PathModule.Written()).bytes().text();
  }

  private static Object read(String json, Class<?> type) {
    return PAYLOADS.read(
        Content.of(Content.JSON, json.getBytes(UTF_8)),
        PAYLOADS.json().constructType(type),
        _ -> List.of());
  }
}
