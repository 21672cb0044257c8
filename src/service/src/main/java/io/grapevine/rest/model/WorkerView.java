package io.grapevine.rest.model;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A known peer. */
public record WorkerView(
    String peerId,
    @Nullable String name,
    List<String> workTypes,
    Map<String, String> obstacles,
    List<Failing> failing,
    @Nullable String codeVersion,
    @Nullable String reloadFailure,
    Map<String, String> attributes,
    @Nullable Load load,
    Instant lastSeen,
    String version,
    List<String> capabilities,
    boolean self,
    @Nullable Reach reach) {
  public record Reach(
      NetworkSnapshot.Way way, @Nullable String relay, @Nullable String relayName, String detail) {
    static Reach of(NetworkSnapshot.Reach reach, PeerNames names) {
      PeerId relay = reach.relay();
      return new Reach(reach.way(), Views.text(relay), Views.name(names, relay), reach.detail());
    }
  }

  /** A work type for which the worker is quarantined, so that it gets only trial jobs. */
  public record Failing(String type, String lastJob, @Nullable String lastError) {
    /**
     * Creates the view. The error may quote a payload, so it is shown only to clients that may read
     * the failed job.
     */
    public static Failing of(Quarantine quarantine, boolean mayReadJob) {
      return new Failing(
          quarantine.type().name(),
          quarantine.lastJob().toString(),
          mayReadJob ? quarantine.lastError() : null);
    }
  }

  public static WorkerView of(
      KnownPeer known, NetworkSnapshot network, PeerNames names, List<Failing> failing) {
    Announcement announcement = known.announcement();
    Map<String, String> obstacles = new TreeMap<>();
    announcement.obstacles().forEach((type, reason) -> obstacles.put(type.name(), reason));
    NetworkSnapshot.Reach reach = network.reach().get(announcement.peer());
    return new WorkerView(
        announcement.peer().toString(),
        Views.name(names, announcement.peer()),
        announcement.workTypes().stream().map(WorkType::name).toList(),
        obstacles,
        failing,
        announcement.code().version(),
        announcement.code().reloadFailure(),
        announcement.attributes().values(),
        announcement.load(),
        known.lastSeen(),
        announcement.version(),
        announcement.capabilities(),
        known.self(),
        reach == null ? null : Reach.of(reach, names));
  }
}
