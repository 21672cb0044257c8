package io.grapevine.network;

import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** The promises of the port, kept by the own stack. */
@Tag("slow")
class PeerNetworkTest extends PeerNetworkContract {
  PeerNetworkTest() throws IOException {
    super(Networks.OWN);
  }
}
