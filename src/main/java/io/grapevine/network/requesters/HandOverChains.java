package io.grapevine.network.requesters;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.job.Bytes;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.network.wire.RequesterCodec.Successor;
import io.grapevine.network.wire.WireFields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Where a job may be. Its id names the peer that accepted it, and signed statements lead from there
 * to its successors. So no other member can answer for the job. Safe for use by many threads.
 */
final class HandOverChains {
  static final int STATEMENTS_MAX = 4_096;
  private static final int PER_PEER_MAX = 256;

  /** Statements about all jobs stay longest, and then those about the latest jobs. */
  private static final Comparator<Successor> KEPT_FIRST =
      Comparator.comparing(Successor::job, Comparator.nullsFirst(Comparator.<JobId>reverseOrder()))
          .thenComparing(Successor::successor);

  private final PeerId self;
  private final NetworkMembers members;
  private final HandOverStore store;

  /** By their signers. Changed under the lock of this object; the lists are immutable. */
  private final Map<PeerId, List<Successor>> statements = new ConcurrentHashMap<>();

  HandOverChains(PeerId self, NetworkMembers members, HandOverStore store) {
    this.self = self;
    this.members = members;
    this.store = store;
    List<Successor> stored = new ArrayList<>();
    for (Bytes signed : store.successors()) {
      try {
        RequesterCodec.open(signed, _ -> true).ifPresent(stored::add);
      } catch (MalformedException damaged) {
        // Other peers send the statement again.
      }
    }
    statements.putAll(stored.stream().collect(Collectors.groupingBy(Successor::of)));
  }

  List<ByteString> signed() {
    return statements.values().stream()
        .flatMap(List::stream)
        .limit(STATEMENTS_MAX)
        .map(successor -> ByteString.copyFrom(successor.signed().array()))
        .toList();
  }

  /** Adds the statements of present and former members. */
  void learn(List<ByteString> signed) throws MalformedException {
    WireFields.require(signed.size() <= STATEMENTS_MAX, "too many statements about successors");
    List<Successor> news = new ArrayList<>();
    for (ByteString one : signed) {
      RequesterCodec.open(
              Bytes.wrap(one.toByteArray()),
              successor -> isNew(successor) && members.isOrWasMember(successor.of()))
          .ifPresent(news::add);
    }
    add(news);
  }

  private boolean isNew(Successor successor) {
    return of(successor.of()).stream()
        .noneMatch(known -> KEPT_FIRST.compare(known, successor) == 0);
  }

  /** Stores statements that are new, as far as there is room. */
  synchronized void add(List<Successor> news) {
    for (Successor successor : news) {
      boolean hasRoom =
          successor.of().equals(self)
              || statements.values().stream().mapToInt(List::size).sum() < STATEMENTS_MAX;
      if (hasRoom && isNew(successor)) {
        List<Successor> all = new ArrayList<>(of(successor.of()));
        all.add(successor);
        all.sort(KEPT_FIRST);
        List<Bytes> removed =
            all.size() > PER_PEER_MAX ? List.of(all.removeLast().signed()) : List.of();
        if (all.contains(successor)) {
          store.changeSuccessors(List.of(successor.signed()), removed);
          statements.put(successor.of(), List.copyOf(all));
        }
      }
    }
  }

  private List<Successor> of(PeerId signer) {
    return statements.getOrDefault(signer, List.of());
  }

  /**
   * The peers that may have received a job by hand-over, the earlier ones first. A machine can
   * search for an identity that fits the ids of another one, so a job has no successors if several
   * fit.
   *
   * @param whole the job itself, or the batch of a share
   */
  List<PeerId> ofJob(JobId job, JobId whole) {
    List<PeerId> line =
        new ArrayList<>(statements.keySet().stream().filter(job::mayBelongTo).toList());
    if (line.size() != 1 || !isOnlyOrigin(line.getFirst(), job)) {
      return List.of();
    }
    for (int next = 0; next < line.size(); next++) {
      for (Successor successor : of(line.get(next))) {
        if ((successor.job() == null || whole.equals(successor.job()))
            && !line.contains(successor.successor())) {
          line.add(successor.successor());
        }
      }
    }
    return line.subList(1, line.size());
  }

  /** Whether a peer accepted a job, or may have received it by hand-over. */
  boolean mayHave(PeerId peer, JobId job, JobId whole) {
    return isOnlyOrigin(peer, job) || ofJob(job, whole).contains(peer);
  }

  private boolean isOnlyOrigin(PeerId peer, JobId job) {
    return job.mayBelongTo(peer)
        && members.members().stream().filter(job::mayBelongTo).allMatch(peer::equals);
  }
}
