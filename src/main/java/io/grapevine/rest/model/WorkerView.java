package io.grapevine.rest.model;

import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.Announcement;
import io.grapevine.job.Load;
import io.grapevine.job.WorkType;
import io.grapevine.work.models.Model;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A known peer. */
public record WorkerView(
    String peerId,
    @Nullable String name,
    List<String> workTypes,
    List<String> models,
    @Nullable Load load,
    Instant lastSeen,
    String version,
    boolean self) {

  public static WorkerView of(KnownPeer known, PeerNames names) {
    Announcement said = known.announcement();
    return new WorkerView(
        said.peer().toString(),
        Views.name(names, said.peer()),
        said.workTypes().stream().map(WorkType::name).toList(),
        Model.allOf(said).stream().map(Model::name).toList(),
        said.load(),
        known.lastSeen(),
        said.version(),
        known.self());
  }
}
