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
 * Decides what another peer may do here. A <em>restricted peer</em> gets only jobs of its own
 * types, and can announce no others. It returns children only if its invitation allows that, and
 * only of those types. Its offers, awards, outcomes and HTTP calls are ignored, and it cannot read
 * the ledger.
 *
 * <p>A peer is restricted if its membership names types. Where the store says who belongs, as in an
 * application, so is each peer without a current lease there. No question waits for the store,
 * which is read once a second. During an outage the last answer holds. Safe for use by many
 * threads.
 */
public final class PeerPermissions implements AutoCloseable {
  private final PeerId self;
  private final NetworkMembers members;
  private final @Nullable PeriodicTask poll;
  private volatile Set<PeerId> instances = Set.of();

  /**
   * @param store a function that reads the peers with a lease; null if a lease does not matter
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
   * A stranger counts as a restricted peer without types, since anybody can sign outcomes with a
   * new key.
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

  /** Says why a worker may not return children, and how to allow that; empty if it may. */
  Optional<String> objectionToChildrenOf(PeerId worker) {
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
        "its worker was not invited to return children. If you trust it to choose payloads for"
            + " other machines, run: "
            + "grapevine allow %s --children %s"
                .formatted(rights.isPool() ? rights.pool() : worker, types));
  }

  /**
   * The first type in a worker's result that it may not give to a child. A malformed list is
   * refused later.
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

  /** Says why a worker does not get a type. */
  String objectionTo(PeerId worker) {
    return members.rightsOf(worker).filter(Rights::isFull).isPresent()
        ? "it has no lease in the store"
        : "it was not invited for this type, which an administrator can change with grapevine"
            + " allow";
  }

  /** Removes from an announcement what its peer may not do. */
  Announcement permitted(Announcement said) {
    return isRestricted(said.peer()) ? said.onlyAsWorkerOf(type -> mayDo(said.peer(), type)) : said;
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
