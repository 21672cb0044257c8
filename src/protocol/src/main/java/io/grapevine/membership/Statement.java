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
 * An administrator's signed statement about one peer. It references the statement that made its
 * author an administrator, so it is valid only in one network and for one term of its author.
 * Immutable.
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
     * The subject acts for a founder that is not a machine, or for the pool identified by the
     * nonce. The subject presents this statement itself; it is never added to the member list.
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

  /**
   * The sequence number: how many statements from this term the author knew of when signing. It is
   * not unique, because an author that is restored from a backup may reuse a number.
   */
  final int number;

  /**
   * A value that makes the id unpredictable. For an admission, it is the digest of the invitation's
   * secret.
   */
  final Digest nonce;

  final PeerId subject;

  /** The rights that an admission grants. */
  final Rights rights;

  /**
   * The ids of referenced statements. For a removal, these are the subject's own statements that
   * remain valid. Otherwise they are the subject's admissions and removals that this statement
   * supersedes.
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
   * Decodes a statement. The signature is verified by {@link MemberList}, which knows the author.
   *
   * @throws MalformedException if the statement is truncated or of an unknown kind
   */
  public static Statement decode(byte[] encoded) throws MalformedException {
    try {
      return new Statement(encoded.clone());
    } catch (BufferUnderflowException
        | IllegalArgumentException
        | IndexOutOfBoundsException broken) {
      throw new MalformedException("a membership statement is truncated or of an unknown kind");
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
      throw new IllegalStateException("failed to decode a newly signed statement", impossible);
    }
  }

  void requireSignatureOf(PeerId author) throws MalformedException {
    byte[] signature = Arrays.copyOfRange(encoded, size() - SIGNATURE_BYTES, size());
    if (PublicKey.ofPeer(author)
        .filter(key -> key.verify(join(DOMAIN, content()), signature))
        .isEmpty()) {
      throw new MalformedException("a membership statement is not signed by " + author);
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
