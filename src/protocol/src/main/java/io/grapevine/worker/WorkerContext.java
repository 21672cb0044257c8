package io.grapevine.worker;

import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.DeclineReason;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The data that the parts of a worker share: its settings, its capacity, its bids, and the current
 * event's time and effects.
 */
final class WorkerContext {
  final PeerId self;
  final WorkerConfig config;
  final Capacity capacity;
  final BidLog bids = new BidLog();

  /** Whether the worker accepts no new work. */
  boolean isDraining;

  /** The available disk space in bytes, as last measured. */
  long freeDiskBytes = Long.MAX_VALUE;

  /** The total size in bytes of the large payloads of all attempts that have a slot or are held. */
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
   * Returns the largest payload that the worker currently accepts from a requester. A large payload
   * needs disk space for itself, for the handler's copy and for a result of the same size, in
   * addition to what other attempts may still write. Payloads from this peer's own requester need
   * none, because they stay in its store.
   */
  long maxPayloadSize(PeerId requester) {
    long fitting = requester.equals(self) ? Long.MAX_VALUE : freeDiskBytes / 3 - payloadBytes;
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
