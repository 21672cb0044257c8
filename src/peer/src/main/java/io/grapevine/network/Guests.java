package io.grapevine.network;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what another peer may do here. A <em>guest</em> gets only jobs of its own types, and can
 * announce and make children of no others. Its offers, awards, outcomes and HTTP calls are ignored,
 * and it cannot read the ledger.
 *
 * <p>A peer is a guest if its membership names types. Where the store says who belongs, as in an
 * application, so is each peer without a current lease there. No question waits for the store,
 * which is read once a second. During an outage the last answer holds. Safe for use by many
 * threads.
 */
public final class Guests implements AutoCloseable {
  private final PeerId self;
  private final NetworkMembers members;
  private final Set<WorkType> remoteTypes;
  private final @Nullable PeriodicTask poll;
  private volatile Set<PeerId> instances = Set.of();

  /**
   * @param remoteTypes for a peer without a lease whose membership names no types
   * @param store reads the peers with a lease; null if a lease does not matter
   */
  public Guests(
      PeerId self,
      NetworkMembers members,
      Set<WorkType> remoteTypes,
      @Nullable Supplier<List<PeerId>> store) {
    this.self = self;
    this.members = members;
    this.remoteTypes = Set.copyOf(remoteTypes);
    if (store == null) {
      poll = null;
    } else {
      instances = Set.copyOf(store.get());
      poll =
          PeriodicTask.every(
              Duration.ofSeconds(1),
              "grapevine-instances",
              () -> instances = Set.copyOf(store.get()));
      poll.start();
    }
  }

  /** A stranger counts as a guest without types, since anybody can sign outcomes with a new key. */
  public boolean isGuest(PeerId peer) {
    return !peer.equals(self)
        && (poll == null
            ? members.rightsOf(peer).filter(Rights::isFull).isEmpty()
            : !instances.contains(peer));
  }

  boolean mayDo(PeerId worker, WorkType type) {
    return !isGuest(worker)
        || members
            .rightsOf(worker)
            .filter(it -> it.isFull() ? remoteTypes.contains(type) : it.allows(type))
            .isPresent();
  }

  /**
   * Whether a worker's list may have a child of this type. After a restart, this peer may not know
   * its pool any more.
   */
  public boolean mayMake(PeerId worker, WorkType type) {
    return mayDo(worker, type)
        || (members.isForgotten(worker)
            && members.pools().stream().anyMatch(pool -> mayDo(pool, type)));
  }

  /** Says why a worker does not get a type. */
  String objectionTo(PeerId worker) {
    return members.rightsOf(worker).filter(Rights::isFull).isPresent()
        ? "it has no lease in the store, and the type is not in grapevine.jobs.remote-types"
        : "it was not invited for this type, which an administrator can change with grapevine"
            + " allow";
  }

  /** Removes from an announcement what its peer may not do. */
  Announcement permitted(Announcement said) {
    return isGuest(said.peer()) ? said.onlyAsWorkerOf(type -> mayDo(said.peer(), type)) : said;
  }

  /** Reads the store now, since a peer that has just connected may be a new instance. */
  void connected() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::wake);
  }

  @Override
  public void close() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::close);
  }
}
