package io.grapevine.rest.model;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.ledger.WorkTotal;
import org.jspecify.annotations.Nullable;

/** The total work that one peer has performed or requested. */
public record WorkTotalView(
    String peerId,
    @Nullable String name,
    long jobs,
    String runTime,
    long payloadSize,
    long resultSize) {

  public static WorkTotalView of(WorkTotal total, PeerNames names) {
    return new WorkTotalView(
        total.peer().toString(),
        Views.name(names, total.peer()),
        total.jobs(),
        total.runTime().toString(),
        total.payloadBytes(),
        total.resultBytes());
  }
}
