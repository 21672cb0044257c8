package io.grapevine.network.requesters;

import io.grapevine.coordination.FilesArrivingException;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.coordination.HandOverStore.WholeJob;
import io.grapevine.job.Client;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.transport.DeadlineInput;
import io.grapevine.network.wire.HandOverJobs;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.network.wire.WireFields;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the transfers of other requesters, and stores them one at a time. A replica has the same
 * clients as this peer. Any other sender is not believed: its clients become {@code name@sender},
 * so its jobs get no right that it lacks itself.
 */
final class HandOverReceiver {
  private static final Logger LOG = LoggerFactory.getLogger(HandOverReceiver.class);

  /** Largest transfer: a batch and its open shares. */
  static final int BYTES_MAX = 80 << 20;

  /** What a call or a job counts at least, since each is a row in the store. */
  private static final int ROW_BYTES = 8 << 10;

  /** Longest time for the bytes of one transfer, since other senders wait meanwhile. */
  private static final Duration READ_LIMIT = Duration.ofSeconds(30);

  private final RequestersContext context;
  private final HandOverStore store;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final HandOverRoom room;

  /** A sender has one transfer under way, so that the others never wait behind many of its own. */
  private final Map<PeerId, Lock> turns = new ConcurrentHashMap<>();

  /** Limits the transfers on the heap. There are two, so that a slow sender holds up no other. */
  private final Semaphore transfers = new Semaphore(2, true);

  HandOverReceiver(RequestersContext context) {
    this.context = context;
    this.store = context.store();
    this.room = new HandOverRoom(context.clock());
  }

  /** Reads a transfer, and accepts it if possible. Returns why not; empty if it is accepted. */
  String receive(UUID transfer, Stream stream) throws IOException, FilesArrivingException {
    PeerId sender = stream.remotePeer();
    Lock turn = turns.computeIfAbsent(sender, _ -> new ReentrantLock(true));
    turn.lock();
    transfers.acquireUninterruptibly();
    try {
      return readAndAccept(sender, transfer, stream);
    } finally {
      transfers.release();
      turn.unlock();
    }
  }

  private String readAndAccept(PeerId sender, UUID transfer, Stream stream)
      throws IOException, FilesArrivingException {
    boolean isReplica = context.contacts().of(sender).isReplica;
    int most = isReplica ? BYTES_MAX : Math.clamp(room.of(sender), 0, BYTES_MAX);
    long deadline = System.nanoTime() + READ_LIMIT.toNanos();
    byte[] bytes =
        LengthPrefixed.read(new DeadlineInput(stream.input(), deadline, stream::readTimeout), most);
    HandOverJobs message = WireFields.parse(HandOverJobs.parser(), bytes);
    if (!isReplica) {
      room.use(sender, bytes.length + (1L + message.getJobsCount()) * ROW_BYTES);
    }
    if (!context.local().isRequester() || (!isReplica && room.of(sender) < 0)) {
      return "It accepts no jobs of other machines now.";
    }
    List<WholeJob> jobs = RequesterCodec.decode(message, isReplica ? null : sender);
    lock.lock();
    try {
      return accept(sender, transfer, jobs, isReplica);
    } finally {
      lock.unlock();
    }
  }

  /** Waits for a transfer that is being accepted. A peer that stops must pass its jobs on, too. */
  void awaitTransfer() {
    try {
      if (lock.tryLock(Calls.LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
        lock.unlock();
      }
    } catch (InterruptedException hurried) {
      Thread.currentThread().interrupt();
    }
  }

  private String accept(PeerId sender, UUID transfer, List<WholeJob> sent, boolean isReplica)
      throws FilesArrivingException {
    List<WholeJob> jobs = new ArrayList<>();
    for (WholeJob job : sent) {
      JobSpec spec = job.spec();
      JobId whole = Objects.requireNonNullElse(spec.batch(), spec.id());
      boolean isKnown = store.has(spec.id());
      if (isKnown && job.isOver()) {
        continue;
      }
      if (isKnown || !mayHave(sender, spec.id(), whole) || (!isReplica && isForeignShare(spec))) {
        return "Job %s is not the sender's to hand over.".formatted(spec.id());
      }
      if (job.history()
          .getLast()
          .at()
          .isAfter(context.clock().instant().plus(Duration.ofDays(1)))) {
        // Retention would never delete it.
        return "The clocks of the two machines differ by more than a day.";
      }
      Client client = new Client(spec.client(), sender);
      if (!isReplica
          && !(Client.isName(client.toString()) && context.config().mayHandOver().test(client))) {
        return "It does no work for the client of job %s.".formatted(spec.id());
      }
      if (!isReplica && spec.options().callback() != null) {
        return "Job %s has a callback, which only a replica can sign. Let it end, or cancel it."
            .formatted(spec.id());
      }
      jobs.add(isReplica ? job : renamed(job, client));
    }
    List<JobSpec> open = jobs.stream().filter(job -> !job.isOver()).map(WholeJob::spec).toList();
    int ofSender = isReplica || open.isEmpty() ? 0 : store.unfinishedFrom(sender) + open.size();
    Optional<String> refusal = context.local().refusal(open, sender, ofSender);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    List<List<JobEvent>> unfinished = store.accept(sender, transfer, jobs);
    unfinished.forEach(context.local()::resume);
    if (!unfinished.isEmpty()) {
      LOG.info(
          "{} has handed {} jobs over to this peer",
          context.names().label(sender),
          unfinished.size());
    }
    return verdict(sender, transfer);
  }

  private boolean mayHave(PeerId sender, JobId job, JobId whole) {
    return context.chains().mayHave(sender, job, whole)
        && context.chains().mayHave(sender, whole, whole);
  }

  /** A share must not be slipped into a batch that this peer has already. */
  private boolean isForeignShare(JobSpec spec) {
    return spec.batch() != null && store.has(spec.batch());
  }

  private WholeJob renamed(WholeJob job, Client client) {
    JobSpec spec = job.spec();
    List<Client> readers = new ArrayList<>(List.of(client));
    for (Client reader : Objects.requireNonNullElse(spec.options().readers(), List.<Client>of())) {
      PeerId peer = reader.peer() == null ? client.peer() : reader.peer();
      readers.add(new Client(reader.name(), Objects.equals(context.self(), peer) ? null : peer));
    }
    JobOptions options = spec.options().toBuilder().readers(readers).build();

    JobSpec own =
        new JobSpec(
            spec.id(), spec.type(), spec.payload(), options, spec.batch(), client.toString());
    return job.withSpec(own);
  }

  /** Answers a sender that has missed a verdict. Returns the refusal; empty if it was accepted. */
  String settle(PeerId sender, UUID transfer) throws IOException {
    lock.lock();
    try {
      if (!context.contacts().of(sender).isReplica) {
        // Further than transfers, so that a sender whose transfer was too much learns its verdict.
        if (room.of(sender) < -HandOverRoom.DAILY_BYTES_MAX) {
          throw new IOException("too many hand-overs today");
        }
        room.use(sender, ROW_BYTES);
      }
      return verdict(sender, transfer);
    } finally {
      lock.unlock();
    }
  }

  private String verdict(PeerId sender, UUID transfer) {
    return store.settle(sender, transfer) ? "" : "The jobs did not arrive in time.";
  }
}
