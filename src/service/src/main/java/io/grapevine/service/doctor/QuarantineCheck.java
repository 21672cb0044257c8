package io.grapevine.service.doctor;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.libp2p.peer.PeerId;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reports the workers that are in quarantine. Their errors are omitted, because they may quote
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
                    "%s is in quarantine, because it keeps failing jobs that succeed on another machine. It gets only occasional trial jobs."
                        .formatted(names.label(it.worker())),
                    "See its last error in the list of workers or on the machine's page, and fix"
                        + " the cause. One successful trial ends the quarantine."))
        .toList();
  }
}
