package io.grapevine.coordination.store;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Receipt;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ChoiceReason;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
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
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.NamedType;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.StdConverter;

/**
 * Encodes job history entries as JSON for storage. The JSON contains the record's components and
 * its {@code kind}. A payload is represented only by its digest and media type. Clients never see
 * this format.
 *
 * <p>Readers ignore unknown properties and event kinds, and preserve them in the row. A release may
 * therefore add anything that the previous release can safely ignore, and new properties must be
 * nullable. Any other change requires a higher {@link #VERSION}; older peers do not touch rows with
 * a higher version.
 */
public final class EventCodec {
  /** The format version that this release writes. */
  public static final int VERSION = 1;

  private static final JsonMapper JSON = mapper();

  /**
   * Caches the components of each record class, because reading their annotations takes longer than
   * parsing an event.
   */
  private static final ClassValue<List<Part>> PARTS =
      new ClassValue<>() {
        @Override
        protected List<Part> computeValue(Class<?> type) {
          return Arrays.stream(type.getRecordComponents()).map(Part::of).toList();
        }
      };

  private EventCodec() {}

  public static String encode(JobEvent event) {
    return JSON.writeValueAsString(event);
  }

  public static String encode(Success success) {
    return JSON.writeValueAsString(success);
  }

  /**
   * Decodes an entry.
   *
   * @throws IllegalArgumentException if it is damaged
   */
  public static JobEvent decode(String stored) {
    return decode(stored, JobEvent.class);
  }

  /** Like {@link #decode(String)}, for an entry or a {@link Success}. */
  public static <T> T decode(String stored, Class<T> type) {
    try {
      T event = JSON.readValue(stored, type);
      checkElement(event);
      return event;
    } catch (InvalidTypeIdException unknown) {
      throw unknown.getTypeId() == null || !unknown.getBaseType().hasRawClass(JobEvent.class)
          ? new IllegalArgumentException(unknown)
          : new UnknownKindException(unknown);
    } catch (JacksonException | IndexOutOfBoundsException | NullPointerException damaged) {
      throw new IllegalArgumentException(damaged.getMessage(), damaged);
    }
  }

  /** Thrown for an event kind that was added by a newer release. */
  public static final class UnknownKindException extends IllegalArgumentException {
    UnknownKindException(Throwable cause) {
      super(cause);
    }
  }

  private static JsonMapper mapper() {
    SimpleModule texts = new SimpleModule("grapevine");
    text(texts, PeerId.class, PeerId::toString, EventCodec::peer);
    text(texts, JobId.class, JobId::toString, EventCodec::job);
    text(texts, WorkType.class, WorkType::name, WorkType::new);
    text(texts, Digest.class, Digest::hex, Digest::new);
    text(
        texts,
        Bytes.class,
        bytes -> Base64.getEncoder().encodeToString(bytes.array()),
        text -> Bytes.wrap(Base64.getDecoder().decode(text)));
    text(texts, ChoiceReason.class, ChoiceReason::name, EventCodec::choice);
    text(texts, AttemptId.class, AttemptId::toString, EventCodec::attempt);
    text(
        texts,
        Content.class,
        content -> content.digest().hex() + ' ' + content.mediaType(),
        EventCodec::withoutBytes);
    text(
        texts,
        ReservationId.class,
        ReservationId::toString,
        text -> new ReservationId(Long.parseUnsignedLong(text, 16)));
    return JsonMapper.builder()
        .addModule(texts)
        .addMixIn(JobEvent.class, Tagged.class)
        .addMixIn(Receipt.class, Unsigned.class)
        .registerSubtypes(
            new NamedType(JobEvent.Submitted.class, "SUBMITTED"),
            new NamedType(JobEvent.Claimed.class, "RELEASED"),
            new NamedType(JobEvent.Deferred.class, "DEFERRED"),
            new NamedType(JobEvent.FannedOut.class, "FANNED_OUT"),
            new NamedType(JobEvent.Resumed.class, "RESUMED"),
            new NamedType(JobEvent.OfferAnnounced.class, "OFFER_ANNOUNCED"),
            new NamedType(JobEvent.BidRefused.class, "BID_REFUSED"),
            new NamedType(JobEvent.Awarded.class, "AWARDED"),
            new NamedType(JobEvent.AttemptStarted.class, "ATTEMPT_STARTED"),
            new NamedType(JobEvent.ProgressReported.class, "PROGRESS_REPORTED"),
            new NamedType(JobEvent.ContactChanged.class, "CONTACT_CHANGED"),
            new NamedType(JobEvent.AttemptEnded.class, "ATTEMPT_ENDED"),
            new NamedType(JobEvent.Concluded.class, "CONCLUDED"))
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
        .build();
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  private interface Tagged {}

  /**
   * Omits a receipt's signed envelope. The envelope is shared with up to 63 other jobs, so it is
   * stored only in the ledger.
   */
  private interface Unsigned {
    @SuppressWarnings("unused") // Jackson copies the annotation to the record.
    @JsonSerialize(converter = Emptying.class)
    Bytes envelope();
  }

  private static final class Emptying extends StdConverter<Bytes, String> {
    @Override
    public String convert(Bytes envelope) {
      return "";
    }
  }

  /** A reason only explains an award, so one of another version is read as none. */
  private static @Nullable ChoiceReason choice(String text) {
    return Arrays.stream(ChoiceReason.values())
        .filter(it -> it.name().equals(text))
        .findAny()
        .orElse(null);
  }

  private static PeerId peer(String text) {
    return PeerId.ofText(text)
        .orElseThrow(() -> new IllegalArgumentException("invalid peer id: " + text));
  }

  private static JobId job(String text) {
    return JobId.parse(text)
        .orElseThrow(() -> new IllegalArgumentException("invalid job id: " + text));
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
      SimpleModule module,
      Class<T> type,
      Function<T, String> print,
      Function<String, @Nullable T> parse) {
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

  private static final class TextReader<T> extends ValueDeserializer<T> {
    private final Function<String, @Nullable T> parse;

    TextReader(Function<String, @Nullable T> parse) {
      this.parse = parse;
    }

    @Override
    public @Nullable T deserialize(JsonParser in, DeserializationContext context) {
      String text = in.getString();
      try {
        return parse.apply(text);
      } catch (RuntimeException damaged) {
        throw new IllegalArgumentException("unreadable: " + text, damaged);
      }
    }
  }

  /**
   * Recursively checks that no required record component is null. Jackson reads a missing property
   * as null.
   *
   * @throws IllegalArgumentException if a required component is null
   */
  private static void checkComplete(@Nullable Object checked) {
    switch (checked) {
      case Record whole -> {
        for (Part part : PARTS.get(whole.getClass())) {
          Object value = part.of(whole);
          if (value == null && !part.mayBeAbsent()) {
            throw new IllegalArgumentException(
                "%s of %s is missing"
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
      throw new IllegalArgumentException("an element is null");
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
        throw new IllegalStateException("job records must be public", hidden);
      }
    }
  }
}
