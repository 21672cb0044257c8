package io.grapevine.storage.jobs;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Bytes;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.ReservationId;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.StoreException;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.module.SimpleModule;

/**
 * The stored form of events: JSON, so that an operator can read them with the tools of the
 * database. Records are objects, identifiers are texts, and the field {@code event} has the kind.
 * Payloads and results are stored in a table of their own. After a change of the format, add a
 * version and keep the earlier ones readable, by a migration if need be.
 */
final class EventCodec {
  /** The version that is written. */
  static final int VERSION = 2;

  private static final JsonMapper JSON = mapper();

  /**
   * The components of each record. Reading their annotations takes longer than reading an event.
   */
  private static final ClassValue<List<Part>> PARTS =
      new ClassValue<>() {
        @Override
        protected List<Part> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents()).map(Part::of).toList();
        }
      };

  private EventCodec() {}

  static String encode(JobEvent event) {
    return JSON.writerFor(JobEvent.class).writeValueAsString(event);
  }

  /**
   * Decodes a stored event.
   *
   * @throws StoreException if a newer version wrote it
   * @throws DamagedJobException if it is damaged
   */
  static JobEvent decode(int version, String stored) {
    if (version < 1) {
      throw new DamagedJobException("The store holds an event of version " + version);
    }
    if (version > VERSION) {
      throw new StoreException(
          ("The store holds events of version %d, and this version of Grapevine reads version %d."
                  + " Start the version that wrote them, or a newer one.")
              .formatted(version, VERSION));
    }
    JobEvent event;
    try {
      event = JSON.readValue(stored, JobEvent.class);
    } catch (JacksonException | IllegalArgumentException | NullPointerException damaged) {
      throw new DamagedJobException(
          "The store holds an event that cannot be read: " + damaged.getMessage(), damaged);
    }
    checkComplete(event);
    return event;
  }

  private static JsonMapper mapper() {
    SimpleModule texts = new SimpleModule("grapevine");
    text(texts, PeerId.class, PeerId::toString, Columns::peer);
    text(texts, JobId.class, JobId::toString, EventCodec::job);
    text(texts, WorkType.class, WorkType::name, WorkType::new);
    text(texts, Digest.class, Digest::hex, Digest::new);
    text(
        texts,
        Bytes.class,
        bytes -> Base64.getEncoder().encodeToString(bytes.array()),
        text -> Bytes.wrap(Base64.getDecoder().decode(text)));
    text(texts, AttemptId.class, AttemptId::toString, EventCodec::attempt);
    text(
        texts,
        Content.class,
        content -> content.digest().hex() + ' ' + content.mediaType(),
        EventCodec::withoutBytes);
    texts.addSerializer(ReservationId.class, new TextWriter<>(ReservationId::toString));
    texts.addDeserializer(ReservationId.class, new ReservationReader());
    return JsonMapper.builder()
        .addModule(texts)
        .addMixIn(JobEvent.class, Tagged.class)
        .registerSubtypes(
            new NamedType(JobEvent.Submitted.class, "submitted"),
            new NamedType(JobEvent.Resumed.class, "resumed"),
            new NamedType(JobEvent.OfferAnnounced.class, "offerAnnounced"),
            new NamedType(JobEvent.BidRefused.class, "bidRefused"),
            new NamedType(JobEvent.Awarded.class, "awarded"),
            new NamedType(JobEvent.AttemptStarted.class, "attemptStarted"),
            new NamedType(JobEvent.ProgressReported.class, "progressReported"),
            new NamedType(JobEvent.AttemptEnded.class, "attemptEnded"),
            new NamedType(JobEvent.Concluded.class, "concluded"))
        .changeDefaultVisibility(
            seen ->
                seen.withFieldVisibility(Visibility.ANY)
                    .withGetterVisibility(Visibility.NONE)
                    .withIsGetterVisibility(Visibility.NONE))
        .changeDefaultPropertyInclusion(
            usual -> usual.withValueInclusion(JsonInclude.Include.NON_NULL))
        .disable(
            DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
            DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
        // A job whose policy does not exist any more gets that of its requester.
        .enable(EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
        .build();
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
  private interface Tagged {}

  private static JobId job(String text) {
    return JobId.parse(text).orElseThrow(() -> new IllegalArgumentException("not a job: " + text));
  }

  private static AttemptId attempt(String text) {
    int end = text.indexOf('#');
    return new AttemptId(job(text.substring(0, end)), Integer.parseInt(text.substring(end + 1)));
  }

  private static Content withoutBytes(String text) {
    int end = text.indexOf(' ');
    return new Content(
        text.substring(end + 1), Bytes.wrap(new byte[0]), new Digest(text.substring(0, end)));
  }

  private static <T> void text(
      SimpleModule module, Class<T> type, Function<T, String> print, Function<String, T> parse) {
    module.addSerializer(type, new TextWriter<>(print));
    module.addDeserializer(type, new TextReader<>(parse));
  }

  private static final class TextWriter<T> extends ValueSerializer<T> {
    private final Function<T, String> print;

    TextWriter(Function<T, String> print) {
      this.print = print;
    }

    @Override
    public void serialize(T value, JsonGenerator out, SerializationContext context) {
      out.writeString(print.apply(value));
    }
  }

  private static class TextReader<T> extends ValueDeserializer<T> {
    private final Function<String, T> parse;

    TextReader(Function<String, T> parse) {
      this.parse = parse;
    }

    @Override
    public T deserialize(JsonParser in, DeserializationContext context) {
      String text = in.getString();
      try {
        return parse.apply(text);
      } catch (RuntimeException damaged) {
        throw new IllegalArgumentException("unreadable: " + text, damaged);
      }
    }
  }

  /** Events of early versions have no reservation. */
  private static final class ReservationReader extends TextReader<ReservationId> {
    ReservationReader() {
      super(text -> new ReservationId(Long.parseUnsignedLong(text, 16)));
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return ReservationId.NONE;
    }
  }

  /**
   * Checks a value and everything in it. Jackson reads an absent component of a record as null.
   *
   * @throws DamagedJobException if a component is null that must not be
   */
  private static void checkComplete(@Nullable Object checked) {
    switch (checked) {
      case Record whole -> {
        for (Part part : PARTS.get(whole.getClass())) {
          Object value = part.of(whole);
          if (value == null && !part.mayBeAbsent()) {
            throw new DamagedJobException(
                "The store holds an event without %s of %s"
                    .formatted(part.accessor().getName(), whole.getClass().getSimpleName()));
          }
          checkComplete(value);
        }
      }
      case Collection<?> many -> many.forEach(EventCodec::checkElement);
      case Map<?, ?> many -> many.values().forEach(EventCodec::checkElement);
      case null, default -> {}
    }
  }

  private static void checkElement(@Nullable Object element) {
    if (element == null) {
      throw new DamagedJobException("The store holds an event with an empty element");
    }
    checkComplete(element);
  }

  /** A component of a record. */
  private record Part(Method accessor, boolean mayBeAbsent) {
    static Part of(RecordComponent component) {
      return new Part(
          component.getAccessor(),
          component.getAnnotatedType().isAnnotationPresent(Nullable.class));
    }

    @Nullable Object of(Record whole) {
      try {
        return accessor.invoke(whole);
      } catch (ReflectiveOperationException hidden) {
        throw new IllegalStateException("records of jobs are public", hidden);
      }
    }
  }
}
