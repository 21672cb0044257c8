package io.grapevine.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PublicKey;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * What an administrator signed about one peer. It names the statement that made its author an
 * administrator, so it is valid in one network and for one term of its author only. Immutable.
 */
public final class Statement {
  /** What happens to the subject. */
  enum Kind {
    /** The subject founds a network and becomes its first administrator. */
    FOUND,
    /** The subject becomes a member. */
    ADMIT,
    /** The subject becomes a member and an administrator. */
    APPOINT,
    /** The subject loses its membership, and its role as an administrator if it had one. */
    REMOVE,
    /**
     * The subject acts for a founder that is not a machine, or for the pool that the nonce names.
     * It shows this statement, which is never part of the list.
     */
    DELEGATE
  }

  /** The kinds, indexed by their numbers in the wire format. */
  private static final List<Kind> KINDS =
      List.of(Kind.FOUND, Kind.ADMIT, Kind.APPOINT, Kind.REMOVE, Kind.DELEGATE);

  private static final byte[] DOMAIN = "grapevine-member-statement:".getBytes(US_ASCII);
  private static final int SIGNATURE_BYTES = 64;

  final Kind kind;

  /**
   * The id of the statement that made the author an administrator: the founding or an appointment.
   */
  final Digest term;

  /** How many statements of this term the author knew. A restored backup may repeat a number. */
  final int number;

  /** Makes the id unpredictable. An admission has the digest of the invitation's secret here. */
  final Digest nonce;

  final PeerId subject;

  /** What an admission allows. */
  final Rights rights;

  /**
   * In a removal, the subject's own statements that stay valid. Otherwise the admissions and
   * removals of the subject that this statement overrules.
   */
  final Set<Digest> seen = new LinkedHashSet<>();

  /** The digest of the bytes before the signature. */
  final Digest id;

  private final byte[] encoded;

  private Statement(byte[] encoded) throws MalformedException {
    this.encoded = encoded;
    ByteBuffer content = ByteBuffer.wrap(content());
    kind = KINDS.get(content.get());
    term = digest(content);
    number = content.getInt();
    nonce = digest(content);
    subject = PeerId.decode(next(content, Byte.toUnsignedInt(content.get())));
    rights =
        Rights.parse(new String(next(content, Short.toUnsignedInt(content.getShort())), US_ASCII));
    while (content.hasRemaining()) {
      seen.add(digest(content));
    }
    id = Digest.of(content.array());
  }

  /**
   * Reads a statement. {@link MemberList} checks the signature, since it knows the author.
   *
   * @throws MalformedException if it is cut or of an unknown kind
   */
  public static Statement decode(byte[] encoded) throws MalformedException {
    try {
      return new Statement(encoded.clone());
    } catch (BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException broken) {
      throw new MalformedException("a statement about a member is cut, or of an unknown kind");
    }
  }

  static Statement sign(
      KeyPair author,
      Kind kind,
      Digest term,
      int number,
      Digest nonce,
      PeerId subject,
      Rights rights,
      Collection<Digest> seen) {
    byte[] text = rights.toText().getBytes(US_ASCII);
    byte[] peer = subject.toBytes();
    ByteBuffer content =
        ByteBuffer.allocate(
            2
                + Integer.BYTES
                + peer.length
                + Short.BYTES
                + text.length
                + (2 + seen.size()) * Digest.SIZE_BYTES);
    content.put((byte) KINDS.indexOf(kind)).put(term.toBytes()).putInt(number).put(nonce.toBytes());
    content.put((byte) peer.length).put(peer).putShort((short) text.length).put(text);
    seen.forEach(id -> content.put(id.toBytes()));
    try {
      return new Statement(join(content.array(), author.sign(join(DOMAIN, content.array()))));
    } catch (MalformedException impossible) {
      throw new IllegalStateException("a peer id is readable", impossible);
    }
  }

  void requireSignatureOf(PeerId author) throws MalformedException {
    byte[] signature = Arrays.copyOfRange(encoded, size() - SIGNATURE_BYTES, size());
    if (PublicKey.ofPeer(author)
        .filter(key -> key.verify(join(DOMAIN, content()), signature))
        .isEmpty()) {
      throw new MalformedException("a statement about a member is not signed by " + author);
    }
  }

  /** A copy of the encoded statement. */
  public byte[] toBytes() {
    return encoded.clone();
  }

  /** The length of the encoded statement in bytes. */
  public int size() {
    return encoded.length;
  }

  private byte[] content() {
    return Arrays.copyOf(encoded, Math.max(0, size() - SIGNATURE_BYTES));
  }

  static Digest digest(ByteBuffer content) {
    return Digest.ofDigest(next(content, Digest.SIZE_BYTES));
  }

  static byte[] next(ByteBuffer content, int length) {
    byte[] bytes = new byte[length];
    content.get(bytes);
    return bytes;
  }

  private static byte[] join(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Statement that && id.equals(that.id);
  }

  @Override
  public int hashCode() {
    return id.hashCode();
  }

  @Override
  public String toString() {
    return kind + " " + subject;
  }
}
