package io.grapevine.rest.binding;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.DurationText;
import io.grapevine.job.data.TimeText;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.problem.ValidationErrors;
import jakarta.validation.Validator;
import jakarta.validation.constraints.Min;
import java.lang.reflect.RecordComponent;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.hibernate.validator.constraints.Range;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

/**
 * Registers strict Jackson deserializers for the types in request records. By default, Jackson
 * would coerce {@code "2"} into a number, stop at the first invalid value, and describe the error
 * in Java terms. Here an invalid value is reported to the {@link BodyParser} and read as null, so
 * that one response lists all errors.
 *
 * <p>Each record is validated as soon as it is read. Cascading {@code @Valid} afterwards could not
 * stop early in a list of 100,000 invalid records.
 */
final class RequestModule extends SimpleModule {
  /**
   * The duration syntax that the contract allows. Java's parser would also accept signs, commas and
   * lower case.
   */
  private static final Pattern DURATION =
      Pattern.compile("P(T?[0-9]{1,9}([.][0-9]{1,9})?[DHMS]){1,4}|" + DurationText.SHORT_FORM);

  private final Validator validator;

  RequestModule(Validator validator) {
    this.validator = validator;
    addDeserializer(
        Boolean.class, new Scalar<>("must be true or false", JsonParser::getBooleanValue));
    addDeserializer(Integer.class, new WholeNumber("up to " + Integer.MAX_VALUE));
    addDeserializer(String.class, text("must be a string", it -> it));
    addDeserializer(
        Duration.class,
        text(
            "must be a duration string with a unit, such as 500ms, 30s, 5m, 2h, 3d or PT30S",
            it -> DURATION.matcher(it).matches() ? DurationText.parse(it) : null));
    addDeserializer(
        Instant.class,
        text("must be an RFC 3339 time, such as 2026-01-31T12:00:00Z", TimeText::instant));
    addDeserializer(
        ZoneId.class,
        text("must be the name of a time zone, such as Europe/Berlin", TimeText::zone));
    addDeserializer(
        JobId.class, text("must be the id of a job or batch", it -> JobId.parse(it).orElse(null)));
    addDeserializer(
        PeerId.class,
        text("must be a peer id, as in /api/v1/workers", it -> PeerId.ofText(it).orElse(null)));
    addDeserializer(
        WorkType.class,
        text("must be a string of " + WorkType.NAME_RULE + ", such as web-scrape", WorkType::new));
    addDeserializer(RawJson.class, new Raw());
    setDeserializerModifier(new Modifier());
  }

  private static <T> Scalar<T> text(String expected, Function<String, @Nullable T> parser) {
    return new Scalar<>(
        expected, in -> in.hasToken(JsonToken.VALUE_STRING) ? parser.apply(in.getString()) : null);
  }

  private static String enumerate(List<String> words, String conjunction) {
    return String.join(", ", words).replaceFirst(", (?=\\w+$)", " " + conjunction + " ");
  }

  /** Reads one token with a function, which rejects the token by throwing or by returning null. */
  private static class Scalar<T> extends ValueDeserializer<T> {
    private final String expected;
    private final Function<JsonParser, @Nullable T> reader;

    Scalar(String expected, Function<JsonParser, @Nullable T> reader) {
      this.expected = expected;
      this.reader = reader;
    }

    @Override
    public @Nullable T deserialize(JsonParser parser, DeserializationContext context) {
      BodyParser in = (BodyParser) parser;
      in.finishToken();
      T value;
      try {
        value = in.hasEnoughErrors() ? null : reader.apply(in);
      } catch (JacksonException
          | IllegalArgumentException
          | DateTimeException
          | ArithmeticException wrong) {
        value = null;
      }
      if (value == null) {
        in.skipChildren();
        in.add(expected);
      }
      return value;
    }
  }

  /**
   * Reads an integer. The error message states the field's allowed range, so that the client can
   * fix both the type and the range in one try.
   */
  private static final class WholeNumber extends Scalar<Integer> {
    WholeNumber(String range) {
      super("must be a whole number " + range, in -> in.getDecimalValue().intValueExact());
    }

    @Override
    public WholeNumber createContextual(
        DeserializationContext context, @Nullable BeanProperty member) {
      if (member == null) {
        return this;
      }
      Range range = member.getAnnotation(Range.class);
      if (range != null) {
        return new WholeNumber("from " + range.min() + " to " + range.max());
      }
      Min min = member.getAnnotation(Min.class);
      return min != null
          ? new WholeNumber("from " + min.value() + " to " + Integer.MAX_VALUE)
          : this;
    }
  }

  /** Reads a JSON value verbatim. Unlike for other types, an explicit null counts as a value. */
  private static final class Raw extends ValueDeserializer<RawJson> {
    @Override
    public RawJson deserialize(JsonParser in, DeserializationContext context) {
      return new RawJson(((BodyParser) in).skipValue());
    }

    @Override
    public RawJson getNullValue(DeserializationContext context) {
      return RawJson.NULL;
    }

    @Override
    public @Nullable RawJson getAbsentValue(DeserializationContext context) {
      return null;
    }
  }

  /**
   * Delegates the deserialization of a list, map or record to Jackson, and validates the result.
   */
  private final class Container extends DelegatingDeserializer {
    private final JsonToken start;

    /**
     * The record's component names, except those that are only read when a client sends a response
     * back.
     */
    private final List<String> members;

    Container(ValueDeserializer<?> usual, JsonToken start) {
      super(usual);
      this.start = start;
      this.members =
          Stream.ofNullable(usual.handledType().getRecordComponents())
              .flatMap(Stream::of)
              .filter(it -> !it.getAccessor().isAnnotationPresent(JsonProperty.class))
              .map(RecordComponent::getName)
              .toList();
    }

    @Override
    protected Container newDelegatingInstance(ValueDeserializer<?> usual) {
      return new Container(usual, start);
    }

    @Override
    public @Nullable Object deserialize(JsonParser parser, DeserializationContext context) {
      BodyParser in = (BodyParser) parser;
      if (!in.hasToken(start) || in.hasEnoughErrors()) {
        in.skipChildren();
        in.add(
            start == JsonToken.START_ARRAY
                ? "must be a list"
                : "must be an object"
                    + (members.isEmpty() ? "" : " with " + enumerate(members, "and")));
        return null;
      }

      Object value = super.deserialize(in, context);
      if (value instanceof List<?> list && list.contains(null)) {
        in.add("must not be null", list.indexOf(null));
      }
      if (value instanceof RequestRecord request) {
        validate(request, in);
      }
      return value;
    }

    private void validate(RequestRecord request, BodyParser in) {
      in.sentMembers().stream()
          .filter(name -> !members.contains(name) && !request.ignores(name))
          .limit(ValidationErrors.MAX_COUNT)
          .forEach(
              name ->
                  in.add(
                      "is not a known field; valid fields are " + enumerate(members, "and"), name));
      validator.validate(request).stream()
          .sorted(Comparator.comparingInt(it -> members.indexOf(it.getPropertyPath().toString())))
          .forEach(it -> in.add(it.getMessage(), it.getPropertyPath()));
      if (!in.hasEnoughErrors()) {
        request.check(in);
      }
    }
  }

  private final class Modifier extends ValueDeserializerModifier {
    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> usual) {
      return RequestRecord.class.isAssignableFrom(bean.getBeanClass())
          ? new Container(usual, JsonToken.START_OBJECT)
          : usual;
    }

    @Override
    public ValueDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> usual) {
      return new Container(usual, JsonToken.START_ARRAY);
    }

    @Override
    public ValueDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> usual) {
      return new Container(usual, JsonToken.START_OBJECT);
    }

    @Override
    public ValueDeserializer<?> modifyEnumDeserializer(
        DeserializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> usual) {
      Object[] constants = type.getRawClass().getEnumConstants();
      List<String> names = Stream.of(constants).map(Object::toString).toList();
      return text(
          "must be " + enumerate(names, "or"),
          name ->
              Stream.of(constants)
                  .filter(it -> it.toString().equalsIgnoreCase(name))
                  .findAny()
                  .orElse(null));
    }
  }
}
