package io.grapevine.testing;

import io.grapevine.job.AttemptId;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Receipt;
import io.grapevine.job.SlotOrigin;
import io.grapevine.job.Usage;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.job.selection.OfferAnswer;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedSet;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Values of the protocol for tests, each with what matters to the test and defaults beside it. */
public final class JobSamples {
  /** When virtual time begins. */
  public static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

  /** The work type of every sample. */
  public static final WorkType ECHO = new WorkType("echo");

  /** A bid of one slot for offer 1, which went to three peers. */
  public static final SlotOrigin SLOT_ORIGIN =
      new SlotOrigin(new OfferAnswer(1, START, 1), START, 3, false, null);

  /** One minute and three attempts. */
  public static final JobOptions OPTIONS =
      JobOptions.builder().timeout(Duration.ofMinutes(1)).maxAttempts(3).build();

  public static final AwardToken TOKEN = new AwardToken(0x70, 0x4e);

  private JobSamples() {}

  /** A peer of this number. */
  public static PeerId peer(int number) {
    return PeerId.ofPublicKey(ByteBuffer.allocate(36).putInt(number).array());
  }

  /** A job of this number. */
  public static JobId job(int number) {
    return new JobId(new UUID(0x7000L, 0x8000_0000_0000_0000L | number));
  }

  /** A reservation of this number. */
  public static ReservationId reservation(int number) {
    return new ReservationId(0x1000_0000_0000_0000L + number);
  }

  /** Content that says this. */
  public static Content content(String text) {
    return Content.of("text/plain", text.getBytes(StandardCharsets.UTF_8));
  }

  /** A job of this number, with one minute of time. */
  public static JobSpec spec(int number, int maxAttempts, Delivery delivery) {
    return new JobSpec(
        job(number),
        ECHO,
        content("payload " + number),
        OPTIONS.toBuilder().maxAttempts(maxAttempts).delivery(delivery).build(),
        null,
        "ada");
  }

  /** A worker of four slots of which so many are taken, and one is held. */
  public static Load load(int running) {
    return new Load(running, 1, 4, 0.5, 0.5);
  }

  /** A sound receipt. */
  public static Receipt receipt(
      AttemptId attempt, PeerId requester, PeerId worker, Content result) {
    return new Receipt(
        attempt, requester, worker, result.digest(), usage(result), Bytes.wrap(new byte[0]));
  }

  /** What a result cost. */
  public static Usage usage(Content result) {
    return new Usage(Duration.ofMillis(5), 0, result.size());
  }

  /** The digest that a receipt has for a result without files. */
  public static Digest keyedDigest(Bytes key, Bytes content) {
    return Digest.of(content.array()).keyed(key);
  }

  /** The credential of a requester that has made an award itself. */
  public static AwardCredential credential(PeerId requester) {
    return new AwardCredential(requester, TOKEN, 0);
  }

  /** An announcement of a peer in a small network. */
  public static Announcement announcement(
      PeerId peer,
      String name,
      SortedSet<WorkType> workTypes,
      @Nullable Load load,
      String version,
      Attributes attributes) {
    return new Announcement(
        peer,
        name,
        workTypes,
        load,
        version,
        attributes,
        Announcement.MIN_INTERVAL,
        Announcement.Code.NONE,
        List.of(),
        Map.of());
  }

  /** The same announcement from a worker that runs other code. */
  public static Announcement withCode(Announcement said, Announcement.Code code) {
    return new Announcement(
        said.peer(),
        said.name(),
        said.workTypes(),
        said.load(),
        said.version(),
        said.attributes(),
        said.interval(),
        code,
        said.capabilities(),
        said.obstacles());
  }

  /** Random bytes, which are the same for the same size. */
  public static Blob blob(int size) {
    byte[] bytes = new byte[size];
    new Random(size).nextBytes(bytes);
    return Blob.of(bytes);
  }

  public static FileEntry file(String place, Blob blob) {
    return new FileEntry(place, "a.bin", Content.BINARY, blob);
  }

  /** A plain form with these fields, and a file of nine bytes at each of these places. */
  public static Content form(String fields, String... places) {
    return Content.of(
        Content.FIELDS,
        content(fields).body(),
        FileList.of(Arrays.stream(places).map(it -> file(it, blob(9))).toList()));
  }

  /** A JSON array of these files. */
  public static Content files(Blob... blobs) {
    return Content.of(
        Content.JSON,
        content(Arrays.toString(new Object[blobs.length])).body(),
        FileList.of(
            IntStream.range(0, blobs.length).mapToObj(i -> file("/" + i, blobs[i])).toList()));
  }

  /** Reads the files of a value onto the heap, and digests them anew. */
  public static List<Blob> readFiles(Content value) {
    return value.files().stream().map(file -> Blob.of(file.blob().bytes().array())).toList();
  }
}
