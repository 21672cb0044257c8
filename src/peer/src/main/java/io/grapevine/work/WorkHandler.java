package io.grapevine.work;

import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.message.Variant;
import io.grapevine.job.selection.Readiness;
import io.grapevine.job.selection.Requirements;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;

/**
 * A work type. To add one, implement this interface and make the class a bean. The peer then bids
 * for such jobs, and checks their payloads in any case.
 *
 * <p>One instance serves all runs at once, so keep the state of a run in local variables. Each run
 * has a platform thread of its own, of low priority: it may compute and it may block. A job may run
 * more than once, here or on another worker, unless its client asked for at-most-once.
 */
public interface WorkHandler {
  /** The worker finds the best number of runs at once, and begins with that of its processors. */
  int FOUND_BY_WORKER = 0;

  /** The name of the work type. */
  WorkType type();

  /** What the work type does, in one or two sentences for its users. */
  String description();

  /**
   * JSON Schema (draft 2020-12) of the payload, as text. References to other documents are not
   * resolved.
   */
  String payloadSchema();

  /** A valid payload as JSON text. */
  String example();

  /** Number of runs at once on one worker, or {@link #FOUND_BY_WORKER}. */
  default int concurrency() {
    return FOUND_BY_WORKER;
  }

  /**
   * The readiness of this worker for a job, for its bid: whether it can do the job now, how long
   * that would take, and attributes that jobs can require, such as the loaded models. Called for
   * each offer and once a second, so it must return immediately.
   *
   * @param wanted the hard requirements of the waiting jobs; their payloads are not known yet
   */
  default Readiness readiness(Requirements wanted) {
    return Readiness.READY;
  }

  /** The same for a handler that does not work for each requester. */
  default Readiness readiness(Requirements wanted, PeerId requester) {
    return readiness(wanted);
  }

  /**
   * Whether jobs may run for hours, so that it is better to wait for a silent worker than to begin
   * again. They have no timeout by default, and no item of a batch is stopped for the sake of
   * others. Their worker may be silent for a tenth of the time that it has worked, 30 s to 1 h. A
   * restart of its peer does not end them: see {@link JobContext#isResumed}.
   */
  default boolean isLongRunning() {
    return false;
  }

  /**
   * Whether a long-running handler watches {@link JobContext#signal}. Then a cancellation and the
   * end of the job's time do not interrupt it. It ends the work, and returns what it has
   * {@linkplain WorkResult#asFailure as a failure}; the job is {@code CANCELLED} or {@code
   * EXPIRED}, and has that result. A cancellation without a signal still interrupts the handler.
   */
  default boolean handlesSignals() {
    return false;
  }

  /**
   * The requirements that follow from a payload, such as the model that it names. A job has the
   * hard ones, except for attributes that its client requires itself. They must be the same for all
   * items of a batch. Called for each payload that is submitted.
   */
  default Requirements requirements(Content payload) {
    return Requirements.NONE;
  }

  /**
   * Whether a further attempt at a payload continues from a checkpoint. Unless its client names a
   * number, such a job gets as many attempts as its peer allows. Called for each payload that is
   * submitted, and for the first item of a batch.
   */
  default boolean savesCheckpoints(Content payload) {
    return false;
  }

  /**
   * The plan for a batch of this type. With it, results can add further items to their batch.
   * Called at the peer that has accepted the batch; it must return at once.
   *
   * @param items as they were submitted, one per line; empty if the batch is over and they were
   *     deleted
   */
  default BatchPlan plan(Content items) {
    return new HostPlan();
  }

  /**
   * The members of a payload, an item or a result that name trees of files: each has the id of a
   * tree, or a list of ids. The requester refuses a payload whose trees it lacks, and shares them
   * until the job is over; the handler fetches them. The handler writes the trees of a result to
   * its peer's store, and the job succeeds when the requester has fetched them.
   */
  default Set<String> files() {
    return Set.of();
  }

  /**
   * The members of a payload or an item whose values are secret. Clients get {@code ***} in their
   * place, for an object in place of each of its values. When the job is over, so does the journal.
   */
  default Set<String> secrets() {
    return Set.of();
  }

  /** The variants that this handler offers at the moment; called once a second. */
  default List<Variant> variants() {
    return List.of();
  }

  /**
   * Whether the handler hands out resources of the whole machine. If a process has several peers,
   * as the network for trials does, only the first of them offers such a work type.
   */
  default boolean isOncePerMachine() {
    return false;
  }

  /**
   * Prepares for an orderly stop of the peer, for example by saving checkpoints. It is called once,
   * while jobs still run and the network still works, and the stop waits for it.
   *
   * @throws InterruptedException if the stop cannot wait any longer
   */
  default void drain() throws InterruptedException {}

  /**
   * Does one job, whose payload satisfies the schema. The thread is interrupted when the job is
   * cancelled or its time is over, and a later result is dropped. An interrupt does not end a read
   * from a {@link java.net.Socket}: use a client that handles interrupts, such as {@link
   * java.net.http.HttpClient}, or set a time limit.
   *
   * <p>Any exception that is not a {@link WorkException} counts as a crash: the failure names its
   * class and message, and another worker may try.
   *
   * @throws WorkException if the work cannot be done; it says whether another worker might succeed
   * @throws InterruptedException if the run was interrupted; do not catch it
   */
  WorkResult run(JobContext job) throws WorkException, InterruptedException;
}
