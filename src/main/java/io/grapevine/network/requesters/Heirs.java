package io.grapevine.network.requesters;

import com.google.protobuf.ByteString;
import io.grapevine.coordination.HandOverStore;
import io.grapevine.job.Bytes;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.network.wire.RequesterCodec.Heir;
import io.grapevine.network.wire.WireFields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Where a job may be. Its id names the peer that accepted it, and signed statements lead from there
 * to its heirs. So no other member can answer for the job. Safe for use by many threads.
 */
final class Heirs {
  static final int STATEMENTS_MAX = 4_096;
  private static final int PER_PEER_MAX = 256;

  /** Statements about all jobs stay longest, and then those about the latest jobs. */
  private static final Comparator<Heir> KEPT_FIRST =
      Comparator.comparing(Heir::job, Comparator.nullsFirst(Comparator.<JobId>reverseOrder()))
          .thenComparing(Heir::heir);

  private final PeerId self;
  private final NetworkMembers members;
  private final HandOverStore store;

  /** By their signers. Changed under the lock of this object; the lists are immutable. */
  private final Map<PeerId, List<Heir>> statements = new ConcurrentHashMap<>();

  Heirs(PeerId self, NetworkMembers members, HandOverStore store) {
    this.self = self;
    this.members = members;
    this.store = store;
    List<Heir> stored = new ArrayList<>();
    for (Bytes signed : store.heirs()) {
      try {
        RequesterCodec.open(signed, _ -> true).ifPresent(stored::add);
      } catch (MalformedException damaged) {
        // Other peers send the statement again.
      }
    }
    statements.putAll(stored.stream().collect(Collectors.groupingBy(Heir::of)));
  }

  List<ByteString> signed() {
    return statements.values().stream()
        .flatMap(List::stream)
        .limit(STATEMENTS_MAX)
        .map(heir -> ByteString.copyFrom(heir.signed().array()))
        .toList();
  }

  /** Adds the statements of present and former members. */
  void learn(List<ByteString> signed) throws MalformedException {
    WireFields.require(signed.size() <= STATEMENTS_MAX, "too many statements about heirs");
    List<Heir> news = new ArrayList<>();
    for (ByteString one : signed) {
      RequesterCodec.open(
              Bytes.wrap(one.toByteArray()),
              heir -> isNew(heir) && members.isOrWasMember(heir.of()))
          .ifPresent(news::add);
    }
    add(news);
  }

  private boolean isNew(Heir heir) {
    return of(heir.of()).stream().noneMatch(known -> KEPT_FIRST.compare(known, heir) == 0);
  }

  /** Stores statements that are new, as far as there is room. */
  synchronized void add(List<Heir> news) {
    for (Heir heir : news) {
      boolean hasRoom =
          heir.of().equals(self)
              || statements.values().stream().mapToInt(List::size).sum() < STATEMENTS_MAX;
      if (hasRoom && isNew(heir)) {
        List<Heir> all = new ArrayList<>(of(heir.of()));
        all.add(heir);
        all.sort(KEPT_FIRST);
        List<Bytes> removed =
            all.size() > PER_PEER_MAX ? List.of(all.removeLast().signed()) : List.of();
        if (all.contains(heir)) {
          store.changeHeirs(List.of(heir.signed()), removed);
          statements.put(heir.of(), List.copyOf(all));
        }
      }
    }
  }

  private List<Heir> of(PeerId signer) {
    return statements.getOrDefault(signer, List.of());
  }

  /**
   * The peers that may have inherited a job, the earlier ones first. A machine can search for an
   * identity that fits the ids of another one, so a job has no heirs if several fit.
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
      for (Heir heir : of(line.get(next))) {
        if ((heir.job() == null || whole.equals(heir.job())) && !line.contains(heir.heir())) {
          line.add(heir.heir());
        }
      }
    }
    return line.subList(1, line.size());
  }

  /** Whether a peer accepted a job, or may have inherited it. */
  boolean mayHave(PeerId peer, JobId job, JobId whole) {
    return isOnlyOrigin(peer, job) || ofJob(job, whole).contains(peer);
  }

  private boolean isOnlyOrigin(PeerId peer, JobId job) {
    return job.mayBelongTo(peer)
        && members.members().stream().filter(job::mayBelongTo).allMatch(peer::equals);
  }
}
