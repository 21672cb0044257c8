package io.grapevine.service.doctor;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Names the machines that are in quarantine. Their errors are left out, since those may quote
 * payloads.
 */
record QuarantineCheck(CoordinationService service, PeerNames names) implements Finding.Check {
  @Override
  public List<Finding> examine() {
    Set<PeerId> present =
        service.workers().stream().map(it -> it.announcement().peer()).collect(Collectors.toSet());
    return service.quarantines().stream()
        .filter(it -> present.contains(it.worker()))
        .map(
            it ->
                Finding.warning(
                    "work type " + it.type(),
                    "%s is in quarantine, because it keeps failing jobs that another machine has done well. It gets only a rare trial job."
                        .formatted(names.label(it.worker())),
                    "See its last error with grapevine workers, and repair it. One successful trial"
                        + " ends the quarantine."))
        .toList();
  }
}
