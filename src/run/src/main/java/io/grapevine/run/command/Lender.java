package io.grapevine.run.command;

import io.grapevine.cli.client.PeerClient;
import io.grapevine.cli.client.PeerException;
import io.grapevine.os.Platform;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** A machine that announces that it runs commands now, though maybe not for this one. */
record Lender(String peerId, String name, Platform platform) {
  /** The first hundred. It is only a hint, so there are none if the peer does not answer. */
  static List<Lender> all(PeerClient peer) throws IOException {
    List<Lender> lenders = new ArrayList<>();
    try {
      for (JsonNode worker : peer.call("GET", "/api/v1/workers?type=run&limit=100").path("items")) {
        String id = worker.path("peerId").asString("");
        JsonNode has = worker.path("attributes");
        Platform platform = Platform.of(has.path("os").asString(""), has.path("arch").asString(""));
        lenders.add(new Lender(id, worker.path("name").asString(id), platform));
      }
    } catch (PeerException unanswered) {
      // The next call that matters reports this.
    }
    return lenders;
  }
}
