package io.grapevine.worker;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The data that the parts of a worker share: its settings, its capacity, its bids, and the time and
 * the effects of the current event.
 */
final class WorkerContext {
  final PeerId self;
  final WorkerConfig config;
  final Capacity capacity;
  final BidLog bids = new BidLog();

  /** Whether the worker accepts no new work. */
  boolean isDraining;

  /** The bytes that the disk had room for when it was last measured. */
  long room = Long.MAX_VALUE;

  /** The bytes of the large payloads of attempts that have a slot or are held. */
  long payloadBytes;

  private Instant now = Instant.MIN;
  private List<WorkerEffect> effects = new ArrayList<>();

  WorkerContext(PeerId self, WorkerConfig config) {
    this.self = self;
    this.config = config;
    this.capacity = new Capacity(config.processors(), config.sharedSlots(), config.concurrency());
  }

  /** Sets the time of the next event, and clears the effects of the previous one. */
  void begin(Instant at) {
    now = at;
    effects = new ArrayList<>();
  }

  /**
   * The largest payload that the worker takes from a requester now. A large one needs room for
   * itself, for the handler's copy and for a result of the same size, beside what the other
   * attempts may still write. The peer's own payloads stay in its store.
   */
  long maxPayloadSize(PeerId requester) {
    long fitting = requester.equals(self) ? Long.MAX_VALUE : room / 3 - payloadBytes;
    return Math.min(config.maxPayloadSize(), Math.max(Bytes.MAX_PIECE, fitting));
  }

  Instant now() {
    return now;
  }

  boolean isPast(Instant instant) {
    return !now.isBefore(instant);
  }

  void emit(WorkerEffect effect) {
    effects.add(effect);
  }

  void report(WorkerReport report) {
    emit(new WorkerEffect.Report(report));
  }

  void decline(Assignment assignment, DeclineReason reason, String detail) {
    emit(new WorkerEffect.DeclineAward(assignment, reason, detail));
    report(new WorkerReport.Declined(assignment, reason));
  }

  /** The effects of the current event. */
  List<WorkerEffect> effects() {
    return List.copyOf(effects);
  }
}
