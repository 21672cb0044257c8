package io.grapevine.libp2p.multiformats;

import java.nio.ByteBuffer;
import java.util.Locale;

/** Writes what the stack only reads. */
public final class Cids {
  private Cids() {}

  /** A CID in base32. */
  public static String printCid(Multihash id) {
    byte[] hash = id.encode();
    return "b"
        + base32(
            ByteBuffer.allocate(2 + hash.length).put((byte) 1).put((byte) 0x72).put(hash).array());
  }

  public static String base32(byte[] bytes) {
    return org.bouncycastle.util.encoders.Base32.toBase32String(bytes)
        .replace("=", "")
        .toLowerCase(Locale.ROOT);
  }
}
