package io.grapevine.network;

import io.grapevine.coordination.loop.PeriodicTask;
import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides what another peer is allowed to do. A <em>restricted peer</em> may receive and announce
 * only the work types that it was invited for. It may return children only if its invitation allows
 * that, and only of those work types. Its offers, awards, outcomes and HTTP calls are ignored, and
 * it cannot read the ledger.
 *
 * <p>A peer is restricted if its membership lists work types. In an application, the store defines
 * the full members, so any peer without a current lease in the store is restricted too. The store
 * is polled once a second, so checks never block on it. During an outage, the last value read
 * remains in effect. Thread-safe.
 */
public final class PeerPermissions implements AutoCloseable {
  private final PeerId self;
  private final NetworkMembers members;
  private final @Nullable PeriodicTask poll;
  private volatile Set<PeerId> instances = Set.of();

  /**
   * @param store a function that reads the peers with a lease; null if permissions do not depend on
   *     leases
   */
  public PeerPermissions(
      PeerId self, NetworkMembers members, @Nullable Supplier<List<PeerId>> store) {
    this.self = self;
    this.members = members;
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

  /**
   * Whether a peer is restricted. A non-member counts as restricted with no work types, because
   * anyone can generate a key and sign outcomes with it.
   */
  public boolean isRestricted(PeerId peer) {
    return !peer.equals(self)
        && (poll == null
            ? members.rightsOf(peer).filter(Rights::isFull).isEmpty()
            : !instances.contains(peer));
  }

  public boolean mayDo(PeerId worker, WorkType type) {
    return !isRestricted(worker)
        || members.rightsOf(worker).filter(it -> !it.isFull() && it.allows(type)).isPresent();
  }

  /** Returns why a worker may not return children and how to allow it, or empty if it may. */
  Optional<String> childrenDenialReason(PeerId worker) {
    if (!isRestricted(worker)) {
      return Optional.empty();
    }
    Rights rights = members.rightsOf(worker).filter(it -> !it.isFull()).orElse(null);
    if (rights == null) {
      return Optional.of("its worker has no lease in the store, and no invitation.");
    }
    if (rights.mayReturnChildren()) {
      return Optional.empty();
    }
    String types = rights.types().stream().map(WorkType::name).collect(Collectors.joining(" "));
    return Optional.of(
        "its worker's invitation does not allow it to return children. If you trust it to choose"
            + " payloads for other machines, allow that with PUT /api/v1/network/members/ID/types,"
            + " or run: "
            + "grapevine allow %s --children %s"
                .formatted(rights.isPool() ? rights.pool() : worker, types));
  }

  /**
   * Returns the first child work type in a result that the worker is not allowed to use. A
   * malformed list is rejected later.
   */
  Optional<WorkType> forbiddenChild(PeerId worker, WorkType parent, Content result)
      throws IOException {
    if (isRestricted(worker) && ListTypes.isChildren(result.mediaType())) {
      ChildList list = new ChildList(result, parent, 0);
      try {
        for (Child child; (child = list.next()) != null; ) {
          if (!mayDo(worker, child.type())) {
            return Optional.of(child.type());
          }
        }
      } catch (ChildList.MalformedListException _) {
        return Optional.empty();
      }
    }
    return Optional.empty();
  }

  /** Returns the reason why a worker is not allowed to run a work type. */
  String denialReason(PeerId worker) {
    return members.rightsOf(worker).filter(Rights::isFull).isPresent()
        ? "it has no lease in the store"
        : "its invitation does not include this work type; an administrator can add it with"
            + " PUT /api/v1/network/members/ID/types or grapevine allow";
  }

  /** Removes the work types and capabilities that the announcing peer is not allowed to offer. */
  Announcement permitted(Announcement announcement) {
    return isRestricted(announcement.peer())
        ? announcement.onlyAsWorkerOf(type -> mayDo(announcement.peer(), type))
        : announcement;
  }

  /**
   * Triggers an immediate poll of the store, since a newly connected peer may be a new application
   * instance with a lease.
   */
  void connected() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::wake);
  }

  @Override
  public void close() {
    Optional.ofNullable(poll).ifPresent(PeriodicTask::close);
  }
}
