package io.grapevine.work;

import io.grapevine.job.Content;

/**
 * A handler whose jobs may run for hours, so that it is better to wait for a silent worker than to
 * begin again. By default they get the peer's maximum timeout, and no item of a batch is stopped
 * for the sake of others. Their worker may be silent for a tenth of the time that it has worked, 30
 * s to 1 h. A restart of its peer does not end them: see {@link JobContext#isResumed}.
 */
public interface LongRunningHandler extends WorkHandler {
  /**
   * Whether the handler watches {@link JobContext#signal}. Then a cancellation and the end of the
   * job's time do not interrupt it. It ends the work, and returns what it has {@linkplain
   * WorkResult#asFailure as a failure}; the job is {@code CANCELLED} or {@code EXPIRED}, and has
   * that result. A cancellation without a signal still interrupts the handler.
   */
  default boolean handlesSignals() {
    return false;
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
   * Prepares for an orderly stop of the peer, for example by saving checkpoints. It is called once,
   * while jobs still run and the network still works, and the stop waits for it.
   *
   * @throws InterruptedException if the stop cannot wait any longer
   */
  default void drain() throws InterruptedException {}
}
