package io.grapevine.rest.jobs;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.HandOverException;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Hands one job or batch over to another member, so that this peer can be switched off. */
@RestController
final class HandOverController {
  private final CoordinationService service;

  HandOverController(CoordinationService service) {
    this.service = service;
  }

  @PutMapping(JobController.PATH + "/{id}/requester/{peerId}")
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void handOver(@PathVariable String id, @PathVariable String peerId) {
    try {
      service.others().handOver(Parameters.jobId(id), PeerId.parse(peerId));
    } catch (MalformedException wrong) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          peerId + " is not a peer id. Take one from the list of members.");
    } catch (HandOverException refused) {
      throw ProblemException.of(ProblemType.NOT_HANDED_OVER, String.valueOf(refused.getMessage()));
    }
  }
}
