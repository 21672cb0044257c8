package io.grapevine.coordination;

import io.grapevine.job.Bytes;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.Content;
import io.grapevine.job.Digest;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Port: the journal as other requesters need it. Safe for use by many threads. All methods wait for
 * the store, and throw {@link JournalException} if it fails.
 */
public interface HandOverStore {
  /**
   * A job with all that the journal has of it.
   *
   * @param history with the bytes of the payload
   * @param callback absent if the job has no callback or has not ended
   */
  record WholeJob(
      List<JobEvent> history,
      @Nullable Content result,
      JobJournal.@Nullable Key key,
      @Nullable CallbackStatus callback) {
    /** The same job with another specification. */
    public WholeJob withSpec(JobSpec spec) {
      return new WholeJob(JobEvent.withSpec(history, spec), result, key, callback);
    }

    /** The job as it was accepted. */
    public JobSpec spec() {
      return JobEvent.submission(history).spec();
    }

    /** Whether the job has its outcome. */
    public boolean isOver() {
      return history.getLast() instanceof JobEvent.Concluded;
    }
  }

  /** Jobs and batches that go to a successor together, or not at all. */
  record Transfer(UUID id, PeerId successor, List<JobId> jobs) {}

  /** A job with the bytes of its payload and result. */
  record SizedJob(JobId id, long bytes, boolean isBatch, boolean isOver) {}

  /**
   * A peer that has some of this peer's HTTP keys.
   *
   * @param proofs those with which it has shown this, one for each common key
   * @param expires when it is forgotten if it is not connected
   */
  record KnownReplica(PeerId peer, Set<Digest> proofs, Instant expires) {}

  /** The claims of the stored jobs with this tag; at most 16. */
  List<KeyClaim> claims(Digest tag);

  /** The claim with this tag of a job that is being written. Never waits. */
  Optional<KeyClaim> unwrittenClaim(Digest tag);

  /** The claims of the jobs in a transfer. */
  List<KeyClaim> claims(Transfer transfer);

  /** The claims of the latest jobs since a time, the oldest first. */
  List<KeyClaim> latestClaims(Instant since, int most);

  /** The other peers that use the same database, and so see its keys and take over its jobs. */
  Set<PeerId> sharers();

  /** The sharers whose lease has ended, so that they can write nothing more. */
  Set<PeerId> sharersWithoutLease();

  /** The replicas that this peer has saved. */
  List<KnownReplica> replicas();

  /** Adds or replaces a replica. */
  void saveReplica(KnownReplica replica);

  /** Deletes a replica, if it was saved. */
  void deleteReplica(PeerId peer);

  /** The unfinished jobs and batches of this requester, the oldest first. */
  List<SizedJob> unfinished();

  /** How many unfinished jobs and batches a member that is no replica has handed over. */
  int unfinishedFrom(PeerId sender);

  /** The jobs and batches that finished last, the latest first. */
  List<SizedJob> finished(Instant since, int most);

  /** The finished jobs and batches whose callbacks are pending, the oldest first. */
  List<SizedJob> withPendingCallbacks();

  /** The shares of a batch. */
  List<SizedJob> shares(JobId batch);

  /** Reads a job; empty if it is gone or damaged. */
  Optional<WholeJob> read(JobId job);

  /** Gives the jobs up. Nothing more is written of them or their shares, also after a restart. */
  void send(Transfer transfer);

  /** The transfers that were sent, and neither delivered nor taken back. */
  List<Transfer> unsettled();

  /** The successor has accepted the transfer: deletes its jobs. */
  void delivered(Transfer transfer);

  /** The successor has refused the transfer: returns the histories of the jobs to continue. */
  List<List<JobEvent>> takeBack(Transfer transfer);

  /** Whether the journal has a job. */
  boolean has(JobId job);

  /**
   * Adds the jobs of a transfer, unless it has a verdict.
   *
   * @return the histories of the jobs to continue
   */
  List<List<JobEvent>> accept(PeerId sender, UUID transfer, List<WholeJob> jobs);

  /** Refuses a transfer unless it was accepted before; true if it was. */
  boolean settle(PeerId sender, UUID transfer);

  /** The stored statements about successors. */
  List<Bytes> successors();

  /** Stores statements about successors, and deletes others. */
  void changeSuccessors(List<Bytes> added, List<Bytes> removed);
}
