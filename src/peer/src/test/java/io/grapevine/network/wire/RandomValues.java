package io.grapevine.network.wire;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Declaration;
import io.grapevine.job.Failure;
import io.grapevine.job.FailureCode;
import io.grapevine.job.JobId;
import io.grapevine.job.JobStatus;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Outcome;
import io.grapevine.job.Priority;
import io.grapevine.job.Progress;
import io.grapevine.job.Receipt;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.TraceParent;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Bid;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.job.message.Offer;
import io.grapevine.job.message.Sample;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.SignedReceipts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Any value that may go over the wire. */
public final class RandomValues {
  private static final List<WorkType> TYPES =
      List.of(new WorkType("echo"), new WorkType("web-scrape"), new WorkType("a.b-9"));

  private final RandomGenerator random;

  public RandomValues(RandomGenerator random) {
    this.random = random;
  }

  JobId jobId() {
    return JobId.at(random.nextLong(1L << 48), random.nextLong(), random.nextLong());
  }

  AttemptId attemptId() {
    return new AttemptId(jobId(), random.nextInt(1, WireFields.MAX_ATTEMPT + 1));
  }

  public PeerId peer() {
    return PeerId.ofPublicKey(Randomised.bytes(random, 36, 36));
  }

  Digest digest() {
    return Digest.ofDigest(Randomised.bytes(random, 32, 32));
  }

  public Duration duration() {
    return Duration.ofMillis(random.nextLong(1, WireFields.MAX_DURATION.toMillis() + 1));
  }

  private Duration zeroOr(Duration duration) {
    return random.nextBoolean() ? Duration.ZERO : duration;
  }

  WorkType type() {
    return TYPES.get(random.nextInt(TYPES.size()));
  }

  String text(int maxLength) {
    return random
        .ints(random.nextInt(maxLength + 1), 0x20, 0xD7FF)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  public Offer offer() {
    return new Offer(
        random.nextLong(),
        type(),
        peer(),
        random.nextInt(1, Offer.MAX_JOBS + 1),
        List.of(Priority.values()).get(random.nextInt(Priority.values().length)),
        new Sample(
            random.nextInt(Sample.RING),
            random.nextInt(1_000, Sample.RING + 1),
            random.nextInt(1, 1_001)),
        requirements(),
        Stream.generate(this::peer).limit(random.nextInt(4)).collect(Collectors.toSet()));
  }

  private List<Requirement> requirements() {
    return Stream.generate(
            () -> {
              Comparison comparison = constant(Comparison.class);
              String value =
                  switch (comparison) {
                    case AT_LEAST, AT_MOST -> "" + random.nextInt();
                    case USES -> "" + random.nextInt(1, Integer.MAX_VALUE);
                    case CONTAINS -> ascii(0, 255).replace(',', ';').trim();
                    default -> ascii(0, 255);
                  };
              return new Requirement(ascii(1, 63), comparison, value);
            })
        .limit(random.nextInt(Requirements.MAX_COUNT + 1))
        .toList();
  }

  private Attributes attributes() {
    SortedMap<String, String> values = new TreeMap<>();
    for (int count = random.nextInt(Attributes.MAX_COUNT + 1); count > 0; count--) {
      values.put(ascii(1, 63), ascii(0, 255));
    }
    return new Attributes(values);
  }

  /** Letters only, since a name is not blank. */
  private String ascii(int minLength, int maxLength) {
    return random
        .ints(random.nextInt(minLength, maxLength + 1), 'A', '~' + 1)
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  public Bid bid(PeerId worker) {
    return new Bid(
        random.nextLong(),
        worker,
        reservation(),
        random.nextInt(1, Bid.MAX_SLOTS + 1),
        null,
        duration(),
        random.nextLong(Long.MAX_VALUE),
        load(),
        random.nextBoolean() ? null : zeroOr(duration()),
        attributes(),
        random.nextBoolean() ? null : declaration());
  }

  private Declaration declaration() {
    return new Declaration(
        random.nextBoolean() ? null : random.nextInt(1, Integer.MAX_VALUE),
        random.nextBoolean() ? null : BackoffPolicy.of(duration(), null),
        random.nextBoolean() ? null : duration().multipliedBy(1_000),
        random.nextBoolean());
  }

  public ReservationId reservation() {
    return new ReservationId(random.nextLong());
  }

  public Load load() {
    return new Load(
        random.nextInt(100),
        random.nextInt(100),
        random.nextInt(1, 100),
        random.nextDouble(),
        random.nextDouble());
  }

  BidMessage bidMessage(PeerId worker) {
    return random.nextBoolean()
        ? new BidMessage.Placed(bid(worker))
        : new BidMessage.Refused(
            new Refusal(random.nextLong(), worker, constant(RefusalReason.class), text(200)));
  }

  WorkMessage workMessage() {
    return switch (random.nextInt(13)) {
      case 0 -> award();
      case 1 -> new WorkMessage.Confirmation(random.nextBoolean());
      case 2 -> new WorkMessage.Decline(constant(DeclineReason.class), text(200));
      case 3 ->
          new WorkMessage.Payload(
              "text/plain",
              random.nextLong(Long.MAX_VALUE),
              random.nextLong(),
              random.nextBoolean() ? trace() : null);
      case 4 -> new WorkMessage.Progressed(new Progress(random.nextInt(101), text(200)));
      case 5 ->
          new WorkMessage.Result(
              "application/json",
              random.nextLong(Long.MAX_VALUE),
              random.nextLong(),
              zeroOr(duration()));
      case 6 -> new WorkMessage.WorkFailure(failure(), random.nextBoolean(), zeroOr(duration()));
      case 7 -> new WorkMessage.Acknowledgement();
      case 8 -> new WorkMessage.Reset();
      case 9 ->
          new WorkMessage.Log(
              new LogPiece(
                  random.nextLong(Digest.SIZE_BYTES, Long.MAX_VALUE),
                  Bytes.wrap(digest().toBytes())));
      case 10 -> new WorkMessage.Running(text(200));
      case 11 -> new WorkMessage.Stopping();
      default -> new WorkMessage.Cancel(text(200));
    };
  }

  WorkMessage.Frame frame() {
    List<WorkMessage.Part> parts = new ArrayList<>();
    for (int i = random.nextInt(8); i > 0; i--) {
      parts.add(new WorkMessage.Part(random.nextLong(), workMessage()));
    }
    return new WorkMessage.Frame(parts, Bytes.wrap(Randomised.bytes(random, 0, 100)));
  }

  Failure failure() {
    return new Failure(
        constant(FailureCode.class),
        text(Failure.MAX_DETAIL_LENGTH),
        random.nextBoolean(),
        random.nextBoolean() ? Duration.ofMillis(random.nextInt(1, 86_400_000)) : null);
  }

  Usage usage() {
    return new Usage(
        Duration.ofNanos(random.nextLong(Long.MAX_VALUE)),
        random.nextLong(Long.MAX_VALUE),
        random.nextLong(Long.MAX_VALUE));
  }

  public Outcome outcome(PeerId requester, KeyPair worker) {
    JobStatus status =
        List.of(JobStatus.values()).stream()
            .filter(JobStatus::isFinal)
            .toList()
            .get(random.nextInt(5));
    AttemptId attempt = attemptId();
    boolean succeeded = status == JobStatus.SUCCEEDED;
    @Nullable Receipt receipt =
        succeeded ? SignedReceipts.seal(worker, attempt, requester, digest(), usage()) : null;
    @Nullable Failure failure = succeeded ? null : failure();
    @Nullable PeerId last = succeeded || random.nextBoolean() ? worker.peerId() : null;
    return new Outcome(
        attempt.job(),
        type(),
        status,
        requester,
        last,
        random.nextInt(WireFields.MAX_ATTEMPT),
        failure,
        receipt);
  }

  Announcement announcement(PeerId author) {
    TreeSet<WorkType> types = new TreeSet<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      types.add(type());
    }
    @Nullable Load load = types.isEmpty() ? null : load();
    return new Announcement(
        author,
        random.nextBoolean() ? "" : "gpu box 1",
        types,
        load,
        text(64),
        attributes(),
        Duration.ofSeconds(random.nextInt(10, 1_800)),
        types.isEmpty()
            ? Announcement.Code.NONE
            : new Announcement.Code("v1", types.size() > 1 ? "SyntaxError" : null),
        types.isEmpty() ? List.of() : List.of("groups", "not-invented-yet"),
        Map.of());
  }

  WorkMessage.Award award() {
    return new WorkMessage.Award(
        attemptId(),
        reservation(),
        new AwardCredential(peer(), AwardToken.draw(random), random.nextInt(Integer.MAX_VALUE)),
        type(),
        random.nextLong(Long.MAX_VALUE),
        digest(),
        Bytes.wrap(digest().toBytes()),
        duration(),
        duration(),
        random.nextInt(Offer.MAX_JOBS + 1),
        random.nextBoolean() ? null : ascii(1, 128),
        random.nextBoolean(),
        0,
        Map.of("tenant", "t" + random.nextInt(9)),
        random.nextBoolean());
  }

  private TraceParent trace() {
    return new TraceParent(
        "00-%016x%016x-%016x-%02x"
            .formatted(
                random.nextLong(),
                random.nextLong(1, Long.MAX_VALUE),
                random.nextLong(1, Long.MAX_VALUE),
                random.nextInt(256)));
  }

  private <E extends Enum<E>> E constant(Class<E> type) {
    E[] all = type.getEnumConstants();
    return all[random.nextInt(all.length)];
  }
}
