package io.grapevine.rest.model;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.work.RunningCode;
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

  /** A type of which the worker gets only trial jobs. */
  public record Failing(String type, String lastJob, @Nullable String lastError) {
    /** The error may quote a payload, so only a client that may read its job sees it. */
    public static Failing of(Quarantine quarantine, boolean mayReadJob) {
      return new Failing(
          quarantine.type().name(),
          quarantine.lastJob().toString(),
          mayReadJob ? quarantine.lastError() : null);
    }
  }

  public static WorkerView of(
      KnownPeer known, NetworkSnapshot network, PeerNames names, List<Failing> failing) {
    Announcement said = known.announcement();
    Map<String, String> obstacles = new TreeMap<>();
    said.obstacles().forEach((type, reason) -> obstacles.put(type.name(), reason));
    NetworkSnapshot.Reach reach = network.reach().get(said.peer());
    return new WorkerView(
        said.peer().toString(),
        Views.name(names, said.peer()),
        said.workTypes().stream().map(WorkType::name).toList(),
        obstacles,
        failing,
        said.attributes().find(RunningCode.VERSION).orElse(null),
        said.attributes().find(RunningCode.RELOAD_FAILURE).orElse(null),
        said.attributes().values(),
        said.load(),
        known.lastSeen(),
        said.version(),
        said.capabilities(),
        known.self(),
        reach == null ? null : Reach.of(reach, names));
  }
}
