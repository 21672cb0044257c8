package io.grapevine.libp2p.multiformats;

import java.nio.ByteBuffer;

/**
 * The two text forms of a peer id (libp2p specification "Peer Ids and Keys"): base58 of the bare
 * multihash, and a CID of version 1 with the codec {@code libp2p-key}.
 */
public final class PeerIdText {

  private static final int CID_VERSION = 1;
  private static final int LIBP2P_KEY = 0x72;

  private PeerIdText() {}

  /** Formats a peer id in the usual base58 form. */
  public static String print(Multihash id) {
    return PositionalBase.BASE58.encode(id.encode());
  }

  /**
   * Reads either form; a CID may be in base32, base36 or base58.
   *
   * @throws MalformedException if the text is in neither form, or is another kind of CID
   */
  public static Multihash parse(String text) throws MalformedException {
    if (text.startsWith("1") || text.startsWith("Qm")) {
      return Multihash.decode(PositionalBase.BASE58.decode(text));
    }
    if (text.isEmpty()) {
      throw new MalformedException("peer id is empty");
    }
    String digits = text.substring(1);
    return switch (text.charAt(0)) {
      case 'b' -> decodeCid(Base32.decode(digits));
      case 'k' -> decodeCid(PositionalBase.BASE36.decode(digits));
      case 'z' -> decodeCid(PositionalBase.BASE58.decode(digits));
      default -> throw new MalformedException("text is neither a base58 peer id nor a known CID");
    };
  }

  private static Multihash decodeCid(byte[] cid) throws MalformedException {
    ByteBuffer in = ByteBuffer.wrap(cid);
    long version = UnsignedVarint.read(in);
    if (version != CID_VERSION) {
      throw new MalformedException("CID has version " + version + ", a peer id has version 1");
    }
    long codec = UnsignedVarint.read(in);
    if (codec != LIBP2P_KEY) {
      throw new MalformedException("CID has codec 0x%x, a peer id has 0x72".formatted(codec));
    }
    byte[] hash = new byte[in.remaining()];
    in.get(hash);
    return Multihash.decode(hash);
  }
}
