package io.grapevine.libp2p.fuzz;

import io.grapevine.libp2p.multiformats.Cids;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;

/** Multihashes and binary peer ids: there is one encoding, and every text form leads back. */
final class MultihashFuzz implements FuzzTarget {

  @Override
  public String name() {
    return "multihash";
  }

  @Override
  public void fuzz(byte[] input) throws Exception {
    Cost.bounded(input.length, () -> check(input));
  }

  private static void check(byte[] input) throws MalformedException {

    PeerId peer;
    try {
      peer = PeerId.decode(input);
    } catch (MalformedException e) {
      return;
    }
    Claims.same(input, peer.toBytes(), "bytes of the peer id");
    Claims.equal(peer, PeerId.parse(peer.toString()), "peer id by base58");
    Claims.equal(peer, PeerId.parse(Cids.printCid(peer.toMultihash())), "peer id by CID");
  }
}
