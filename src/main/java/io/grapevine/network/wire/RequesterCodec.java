package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;
import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grapevine.coordination.HandOverStore.WholeJob;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.KeyClaim;
import io.grapevine.coordination.journal.EventCodec;
import io.grapevine.job.Bytes;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.ShareFormat;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.SignedEnvelope;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Keys, successors and transfers of jobs on the wire. */
public final class RequesterCodec {
  private static final String DOMAIN = "grapevine-hand-over";
  private static final byte[] PAYLOAD_TYPE = "/grapevine/1/hand-over".getBytes(US_ASCII);
  private static final int STATEMENT_BYTES_MAX = 320;
  private static final int ENTRIES_MAX = 5_000;
  private static final int CALLBACK_ATTEMPTS_MAX = 1_000;
  private static final int CALLBACK_ERROR_LENGTH_MAX = 1_000;
  private static final int ENTRY_LENGTH_MAX = 64 << 10;
  private static final int KEY_LENGTH_MAX = 512;

  /**
   * A peer allows another one to have its jobs, and to answer for them.
   *
   * @param job the only job or batch that is meant; absent for all
   * @param signed the envelope
   */
  public record Successor(PeerId of, PeerId successor, @Nullable JobId job, Bytes signed) {}

  private RequesterCodec() {}

  /** The message of a claim. */
  public static SealedKey encode(KeyClaim claim) {
    return SealedKey.newBuilder()
        .setTag(WireFields.digest(claim.tag()))
        .setJobId(WireFields.jobId(claim.job()))
        .setSeal(WireFields.digest(claim.seal()))
        .build();
  }

  /** Reads a claim. Only a peer with the client's request can check its seal. */
  public static KeyClaim decode(SealedKey key) throws MalformedException {
    return new KeyClaim(
        WireFields.digest(key.getTag()),
        WireFields.jobId(key.getJobId()),
        WireFields.digest(key.getSeal()));
  }

  /** The 16 bytes of a transfer's id. */
  public static ByteString transferId(UUID id) {
    return WireFields.jobId(new JobId(id));
  }

  /** Reads the id of a transfer. */
  public static UUID transferId(ByteString bytes) throws MalformedException {
    return WireFields.jobId(bytes).value();
  }

  /** Signs a statement. The same one has the same bytes each time. */
  public static Successor sign(KeyPair own, PeerId successor, @Nullable JobId job) {
    HandOverStatement statement =
        HandOverStatement.newBuilder()
            .setSuccessor(WireFields.peerId(successor))
            .setJobId(job == null ? ByteString.EMPTY : WireFields.jobId(job))
            .build();
    byte[] signed =
        SignedEnvelope.seal(own, DOMAIN, PAYLOAD_TYPE, statement.toByteArray()).encoded();
    return new Successor(own.peerId(), successor, job, Bytes.wrap(signed));
  }

  /**
   * Reads a statement.
   *
   * @param isWanted spares the check of the signature for statements of no interest
   */
  public static Optional<Successor> open(Bytes signed, Predicate<Successor> isWanted)
      throws MalformedException {
    SignedEnvelope envelope = SignedEnvelope.read(signed.array(), STATEMENT_BYTES_MAX);
    require(Arrays.equals(envelope.payloadType(), PAYLOAD_TYPE), "the envelope names no successor");
    HandOverStatement statement = WireFields.parse(HandOverStatement.parser(), envelope.payload());
    JobId job = statement.getJobId().isEmpty() ? null : WireFields.jobId(statement.getJobId());
    Successor successor =
        new Successor(envelope.peerId(), WireFields.peerId(statement.getSuccessor()), job, signed);
    if (!isWanted.test(successor)) {
      return Optional.empty();
    }
    require(envelope.isSignedFor(DOMAIN), "a statement about a successor has a wrong signature");
    return Optional.of(successor);
  }

  /**
   * The message of a transfer.
   *
   * @param withKeys whether the successor may read the keys; it gets their claims in any case
   */
  public static HandOverJobs encode(List<WholeJob> jobs, boolean withKeys) {
    HandOverJobs.Builder transfer = HandOverJobs.newBuilder().setVersion(EventCodec.VERSION);
    for (WholeJob whole : jobs) {
      HandOverJob.Builder job = transfer.addJobsBuilder().setPayload(bytes(whole.spec().payload()));
      whole.history().forEach(event -> job.addHistory(EventCodec.encode(event)));
      if (whole.result() != null) {
        job.setResultMediaType(whole.result().mediaType()).setResult(bytes(whole.result()));
      }
      if (whole.callback() != null) {
        job.setCallback(encode(whole.callback()));
      }
      JobJournal.Key key = whole.key();
      if (key != null && key.claim() != null) {
        job.setKey(encode(key.claim()));
      }
      if (key != null && withKeys) {
        job.setKeyName(key.value()).setKeyFingerprint(WireFields.digest(key.fingerprint()));
      }
    }
    return transfer.build();
  }

  private static CallbackProgress encode(CallbackStatus status) {
    return CallbackProgress.newBuilder()
        .setState(CallbackProgress.State.valueOf(status.state().name()))
        .setAttempts(status.attempts())
        .setLastAttemptAt(millis(status.lastAttemptAt()))
        .setLastError(Objects.requireNonNullElse(status.lastError(), ""))
        .setNextAttemptAt(millis(status.nextAttemptAt()))
        .build();
  }

  private static CallbackStatus decode(CallbackProgress progress) throws MalformedException {
    WireFields.between(progress.getAttempts(), 0, CALLBACK_ATTEMPTS_MAX, "attempts of a callback");
    String error = progress.getLastError();
    require(error.length() <= CALLBACK_ERROR_LENGTH_MAX, "the error of a callback is too long");
    require(
        (progress.getState() == CallbackProgress.State.PENDING)
            == (progress.getNextAttemptAt() != 0),
        "a callback has a next attempt exactly if it is pending");
    return new CallbackStatus(
        CallbackStatus.State.valueOf(progress.getState().name()),
        progress.getAttempts(),
        time(progress.getLastAttemptAt()),
        error.isEmpty() ? null : error,
        time(progress.getNextAttemptAt()));
  }

  private static long millis(@Nullable Instant time) {
    return time == null ? 0 : time.toEpochMilli();
  }

  private static @Nullable Instant time(long millis) {
    return millis == 0 ? null : Instant.ofEpochMilli(millis);
  }

  private static ByteString bytes(Content content) {
    return UnsafeByteOperations.unsafeWrap(content.bytes().array());
  }

  /**
   * Reads a transfer.
   *
   * @param stranger the sender, unless it is a replica: its keys must not meet those of this peer
   * @throws MalformedException also if a newer version wrote the histories
   */
  public static List<WholeJob> decode(HandOverJobs transfer, @Nullable PeerId stranger)
      throws MalformedException {
    require(transfer.getVersion() <= EventCodec.VERSION, "a newer version wrote the histories");
    List<WholeJob> jobs = new ArrayList<>();
    for (HandOverJob job : transfer.getJobsList()) {
      try {
        List<JobEvent> history = history(job);
        Content result =
            job.getResultMediaType().isEmpty()
                ? null
                : Content.of(job.getResultMediaType(), job.getResult().toByteArray());
        WholeJob whole =
            new WholeJob(
                history,
                result,
                key(job, history.getFirst().job(), stranger),
                job.hasCallback() ? decode(job.getCallback()) : null);
        require(
            job.hasCallback() == (whole.isOver() && whole.spec().options().callback() != null),
            "the progress of a callback does not fit its job");
        require(
            Job.of(history).status().isFinal() == whole.isOver(),
            "an outcome is not the last entry");
        require(result == null || whole.isOver(), "an unfinished job has a result");
        if (whole.spec().batch() != null && !whole.spec().isBatch()) {
          require(!ShareFormat.decode(whole.spec().payload()).isEmpty(), "a share has no items");
        }
        jobs.add(whole);
      } catch (IllegalArgumentException | IllegalStateException damaged) {
        throw new MalformedException("a job in a transfer is damaged: " + damaged.getMessage());
      }
    }
    return jobs;
  }

  private static List<JobEvent> history(HandOverJob job) throws MalformedException {
    WireFields.between(job.getHistoryCount(), 1, ENTRIES_MAX, "entries");
    List<JobEvent> history = new ArrayList<>();
    for (String entry : job.getHistoryList()) {
      require(entry.length() <= 2 * JobEvent.Narrowed.LINES_SIZE_MAX, "an entry is too long");
      JobEvent event = EventCodec.decode(entry);
      require(
          entry.length() <= ENTRY_LENGTH_MAX || event instanceof JobEvent.Narrowed,
          "an entry is too long");
      require(
          history.isEmpty() == (event instanceof JobEvent.Submitted),
          "the submission is not the first entry");
      history.add(event);
    }
    JobEvent.Submitted first = JobEvent.submission(history);
    require(
        history.stream().allMatch(event -> event.job().equals(first.spec().id())),
        "a history has entries of another job");
    Content payload =
        Content.of(first.spec().payload().mediaType(), job.getPayload().toByteArray());
    // A finished job has lost its secrets.
    require(
        payload.digest().equals(first.spec().payload().digest())
            || history.getLast() instanceof JobEvent.Concluded,
        "a payload has another digest");
    return JobEvent.withSpec(history, first.spec().withPayload(payload));
  }

  private static JobJournal.@Nullable Key key(HandOverJob job, JobId id, @Nullable PeerId stranger)
      throws MalformedException {
    KeyClaim claim = job.hasKey() ? decode(job.getKey()) : null;
    require(claim == null || claim.job().equals(id), "a key is that of another job");
    if (stranger == null && !job.getKeyName().isEmpty()) {
      require(job.getKeyName().length() <= KEY_LENGTH_MAX, "a key is too long");
      return new JobJournal.Key(
          job.getKeyName(), WireFields.digest(job.getKeyFingerprint()), claim);
    }
    return claim == null
        ? null
        : new JobJournal.Key("@" + stranger + " " + claim.tag(), claim.seal(), claim);
  }
}
