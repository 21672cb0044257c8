package io.grapevine.network.wire;

import static java.util.Objects.requireNonNullElse;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Failure;
import io.grapevine.job.JobId;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Requirement;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Encodes, decodes and validates the fields that several messages share. */
public final class WireFields {
  static final int MAX_PEER_ID_BYTES = 64;
  static final int MAX_ATTEMPT = 100_000;
  static final int MAX_DETAIL_LENGTH = 200;
  static final Duration MAX_DURATION = Duration.ofDays(7);

  private static final int JOB_ID_BYTES = 16;
  private static final int MAX_LOAD_COUNT = 1_000_000;

  /**
   * Caches the name prefix of each protobuf enum, taken from its first constant, {@code
   * <PREFIX>UNSPECIFIED}.
   */
  private static final ClassValue<String> PREFIXES =
      new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> wireType) {
          return ((Enum<?>) wireType.getEnumConstants()[0]).name().replace("UNSPECIFIED", "");
        }
      };

  private WireFields() {}

  /** Builds a value from fields that may be invalid or inconsistent. */
  @FunctionalInterface
  interface Reading<T> {
    T read() throws MalformedException;
  }

  public static <T> T parse(Parser<T> parser, byte[] encoded) throws MalformedException {
    try {
      return parser.parseFrom(encoded);
    } catch (InvalidProtocolBufferException malformed) {
      throw new MalformedException("message is not valid protobuf", malformed);
    }
  }

  /** Reads a length-prefixed message; see {@link LengthPrefixed#read}. */
  public static <T> T read(InputStream in, Parser<T> parser, int maxBytes) throws IOException {
    return parse(parser, LengthPrefixed.read(in, maxBytes));
  }

  /** Writes a length-prefixed message, and flushes. */
  public static void send(OutputStream out, MessageLite.Builder message) throws IOException {
    LengthPrefixed.send(out, message.build().toByteArray());
  }

  /** Throws unless the condition holds. */
  public static void require(boolean condition, String message) throws MalformedException {
    if (!condition) {
      throw new MalformedException(message);
    }
  }

  /**
   * Builds a value, and turns a validation error from its constructor into a {@link
   * MalformedException}.
   */
  static <T> T validated(Reading<T> reading) throws MalformedException {
    try {
      return reading.read();
    } catch (IllegalArgumentException invalid) {
      throw new MalformedException("message is invalid: " + invalid.getMessage(), invalid);
    }
  }

  public static ByteString jobId(JobId id) {
    ByteBuffer bytes = ByteBuffer.allocate(JOB_ID_BYTES);
    bytes.putLong(id.value().getMostSignificantBits());
    bytes.putLong(id.value().getLeastSignificantBits());
    return ByteString.copyFrom(bytes.flip());
  }

  static JobId jobId(ByteString bytes) throws MalformedException {
    require(bytes.size() == JOB_ID_BYTES, "a job id must have 16 bytes, not " + bytes.size());
    ByteBuffer id = bytes.asReadOnlyByteBuffer();
    return new JobId(new UUID(id.getLong(), id.getLong()));
  }

  public static AttemptId attemptId(ByteString job, int number) throws MalformedException {
    return new AttemptId(jobId(job), between(number, 1, MAX_ATTEMPT, "attempt"));
  }

  static WorkType workType(String name) throws MalformedException {
    require(WorkType.isValid(name), "the work type is not a valid name");
    return new WorkType(name);
  }

  static ByteString peerId(PeerId peer) {
    return ByteString.copyFrom(peer.toBytes());
  }

  static PeerId peerId(ByteString bytes) throws MalformedException {
    require(bytes.size() <= MAX_PEER_ID_BYTES, "a peer id must have at most 64 bytes");
    return PeerId.decode(bytes.toByteArray());
  }

  public static ByteString digest(Digest digest) {
    return ByteString.copyFrom(digest.toBytes());
  }

  public static Digest digest(ByteString bytes) throws MalformedException {
    require(bytes.size() == Digest.SIZE_BYTES, "a digest must have 32 bytes, not " + bytes.size());
    return Digest.ofDigest(bytes.toByteArray());
  }

  /** Converts a duration to milliseconds, clamped between 1 ms and a week. */
  static int millis(Duration duration) {
    return millis(duration, 1);
  }

  static int millis(Duration duration, int min) {
    return (int) Math.clamp(duration.toMillis(), min, MAX_DURATION.toMillis());
  }

  static Duration duration(int millis) throws MalformedException {
    return duration(millis, 1);
  }

  static Duration duration(int millis, int min) throws MalformedException {
    return Duration.ofMillis(between(millis, min, (int) MAX_DURATION.toMillis(), "duration"));
  }

  /** Checks that a size is not negative. The caller enforces any upper limit. */
  static long size(long bytes) throws MalformedException {
    require(bytes >= 0, "a size must be below 2^63");
    return bytes;
  }

  static int between(int value, int min, int max, String name) throws MalformedException {
    if (value < min || value > max) {
      throw new MalformedException(
          "%s is %s, not within %s to %s"
              .formatted(name, Integer.toUnsignedString(value), min, max));
    }
    return value;
  }

  /**
   * Checks the length of a string from another peer, and replaces characters that databases reject.
   */
  static String text(String text, int maxLength, String name) throws MalformedException {
    require(text.length() <= maxLength, name + " is longer than " + maxLength + " characters");
    return WellFormedText.of(text);
  }

  static String detail(String detail) throws MalformedException {
    return text(detail, MAX_DETAIL_LENGTH, "detail");
  }

  /** Truncates an outgoing detail text to the length that other peers accept. */
  static String shortened(String detail) {
    return WellFormedText.shortened(detail, MAX_DETAIL_LENGTH);
  }

  /**
   * Maps a protobuf enum constant to the domain constant with the same name, minus the type prefix.
   *
   * @throws MalformedException if there is none
   */
  static <E extends Enum<E>> E constant(Class<E> type, Enum<?> wire) throws MalformedException {
    String prefix = PREFIXES.get(wire.getDeclaringClass());
    String name = wire.name();
    try {
      return Enum.valueOf(type, name.startsWith(prefix) ? name.substring(prefix.length()) : "");
    } catch (IllegalArgumentException unknown) {
      throw new MalformedException(name + " has no corresponding constant", unknown);
    }
  }

  /**
   * Maps a reason to its domain constant. An unknown reason from a newer peer becomes {@code
   * general}.
   */
  static <E extends Enum<E>> E reason(Enum<?> wire, E general) throws MalformedException {
    return wire.name().equals("UNRECOGNIZED")
        ? general
        : constant(general.getDeclaringClass(), wire);
  }

  static <W extends Enum<W>> W wireConstant(Class<W> wireType, Enum<?> constant) {
    return Enum.valueOf(wireType, PREFIXES.get(wireType) + constant.name());
  }

  static io.grapevine.network.wire.Load load(Load load) {
    return io.grapevine.network.wire.Load.newBuilder()
        .setRunning(load.running())
        .setReserved(load.reserved())
        .setSlots(load.slots())
        .setCpu(load.cpu())
        .setMemory(load.memory())
        .build();
  }

  static Load load(io.grapevine.network.wire.Load load) throws MalformedException {
    return validated(
        () ->
            new Load(
                between(load.getRunning(), 0, MAX_LOAD_COUNT, "running"),
                between(load.getReserved(), 0, MAX_LOAD_COUNT, "reserved"),
                between(load.getSlots(), 1, MAX_LOAD_COUNT, "slots"),
                load.getCpu(),
                load.getMemory()));
  }

  static io.grapevine.network.wire.Failure failure(Failure failure) {
    Duration retryAfter = failure.retryAfter();
    return io.grapevine.network.wire.Failure.newBuilder()
        .setCode(wireConstant(FailureCode.class, failure.code()))
        .setDetail(failure.detail())
        .setRetryable(failure.retryable())
        .setSchema(requireNonNullElse(failure.schema(), ""))
        .setStackTrace(requireNonNullElse(failure.stackTrace(), ""))
        .setRetryAfterMs(retryAfter == null ? 0 : millis(retryAfter))
        .build();
  }

  static Failure failure(io.grapevine.network.wire.Failure failure) throws MalformedException {
    return new Failure(
        reason(failure.getCode(), io.grapevine.job.FailureCode.WORK_FAILED),
        text(failure.getDetail(), Failure.MAX_DETAIL_LENGTH, "detail"),
        failure.getRetryable(),
        failure.getRetryAfterMs() == 0 ? null : duration(failure.getRetryAfterMs()),
        failure.getStackTrace(),
        failure.getSchema());
  }

  static List<io.grapevine.network.wire.Requirement> requirements(List<Requirement> requirements) {
    return requirements.stream()
        .map(
            requirement ->
                io.grapevine.network.wire.Requirement.newBuilder()
                    .setAttribute(requirement.attribute())
                    .setComparison(wireConstant(Comparison.class, requirement.comparison()))
                    .setValue(requirement.value())
                    .build())
        .toList();
  }

  static List<Requirement> decodeRequirements(
      List<io.grapevine.network.wire.Requirement> requirements) throws MalformedException {
    List<Requirement> decoded = new ArrayList<>(requirements.size());
    for (var requirement : requirements) {
      decoded.add(
          new Requirement(
              requirement.getAttribute(),
              constant(io.grapevine.job.selection.Comparison.class, requirement.getComparison()),
              requirement.getValue()));
    }
    return decoded;
  }

  static List<Attribute> attributes(Attributes attributes) {
    return attributes.values().entrySet().stream()
        .map(each -> Attribute.newBuilder().setName(each.getKey()).setValue(each.getValue()))
        .map(Attribute.Builder::build)
        .toList();
  }

  static Attributes attributes(List<Attribute> attributes) throws MalformedException {
    require(attributes.size() <= Attributes.MAX_COUNT, "the message has too many attributes");
    Map<String, String> values = new TreeMap<>();
    for (Attribute attribute : attributes) {
      require(
          values.put(attribute.getName(), attribute.getValue()) == null,
          "the message contains an attribute twice");
    }
    return Attributes.of(values);
  }
}
