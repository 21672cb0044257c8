package io.grapevine.coordination;

import io.grapevine.job.Digest;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Port: what the requesters of a private network do together. They keep idempotency keys unique,
 * and hand jobs over to each other. Safe for use by many threads; methods may wait for the network.
 */
public interface OtherRequesters {
  /** For a peer that has no private network. */
  OtherRequesters NONE = new OtherRequesters() {};

  /**
   * Admits a request with an idempotency key, unless another requester has the key.
   *
   * @param id of the new job
   * @param admission submits the job with its key; is called once at most
   */
  default Submission submit(
      JobRequest request, JobId id, Function<JobJournal.Key, Submission> admission) {
    return admission.apply(request.key().orElseThrow());
  }

  /**
   * Another requester that knows the key of a client.
   *
   * @param sharesDatabase whether it uses the same database as this peer
   */
  record Replica(PeerId peer, boolean isConnected, boolean sharesDatabase) {}

  /**
   * The other requesters that have one of these HTTP keys, including those that are off and may
   * come back. Does not wait for the network.
   *
   * @param keys the SHA-256 of each key
   */
  default List<Replica> replicas(List<Digest> keys) {
    return List.of();
  }

  /** A text that is the same at all peers on this peer's database, and at no other peer. */
  default String databaseId() {
    return "";
  }

  /** The peers to which a job may have been handed over, the earlier ones first. */
  default List<PeerId> successors(JobId job) {
    return List.of();
  }

  /**
   * Hands all jobs over to a replica, if this peer has one. Waits for about two minutes at most.
   */
  default void handOverToReplica() {}

  /**
   * Hands one unfinished job or batch over.
   *
   * @throws HandOverException if the successor does not have it for certain
   */
  default void handOver(JobId job, PeerId successor) throws HandOverException {
    throw HandOverException.alone();
  }

  /**
   * Drains this peer, hands its unfinished jobs over, and has it removed from the members. It
   * refuses while a job is unfinished whose files could then no longer come back.
   *
   * @return how many jobs and batches were handed over
   * @throws HandOverException if this peer is still a member
   */
  default int leave() throws HandOverException, InterruptedException {
    throw HandOverException.alone();
  }

  /** What this port needs from its own peer. */
  interface Local {
    /** Whether the peer has the role of a requester. */
    boolean isRequester();

    /**
     * Why the peer cannot continue these jobs of another one now; empty if it can. Fetches their
     * files, and waits a few seconds for them.
     *
     * @param ofSender the unfinished jobs of the sender here, with these; 0 for a replica
     * @throws FilesArrivingException if the files need longer
     */
    Optional<String> refusal(List<JobSpec> jobs, PeerId sender, int ofSender)
        throws FilesArrivingException;

    /** Whether the result of this job may name files, which only members can fetch. */
    boolean hasFiles(JobId job);

    /** Lets a successor fetch the files of jobs or batches. */
    void handingOver(List<JobId> jobs, PeerId successor);

    /** Another peer has these jobs and their files now. */
    void handedOver(List<JobId> jobs);

    /** The scheduler stops to work on jobs or batches. Their workers continue. */
    void suspend(List<JobId> jobs);

    /** The scheduler continues a job. */
    void resume(List<JobEvent> history);

    /** Accepts no new jobs, and waits for the running ones up to the drain limit. */
    void drain() throws InterruptedException;

    /** The peers that have announced themselves recently. */
    List<KnownPeer> announced();
  }
}
