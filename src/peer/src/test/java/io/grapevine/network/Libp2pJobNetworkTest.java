package io.grapevine.network;

import java.io.IOException;
import org.junit.jupiter.api.Tag;

/** Jobs over the own stack. */
@Tag("slow")
class Libp2pJobNetworkTest extends JobNetworkContract {
  Libp2pJobNetworkTest() throws IOException {
    super(Networks.OWN);
  }
}
