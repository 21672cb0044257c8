package io.grapevine.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.grapevine.job.Version;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.PreSharedKey;
import java.io.ByteArrayOutputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * An invitation to the private network, encoded as a single line that users can copy. It must be
 * kept as secret as a password.
 *
 * @param inviter the inviting peer, which is dialled first
 * @param addresses the inviter's addresses without its peer id, at most {@value #MAX_ADDRESSES}
 * @param version the inviter's Grapevine version
 */
public record Invitation(
    PreSharedKey key, PeerId inviter, List<Multiaddr> addresses, Ticket ticket, String version) {

  /**
   * The credential that a new machine presents to the inviter in order to be added to the member
   * list.
   *
   * @param network the id of the member list
   * @param secret random bytes
   * @param isPool whether the ticket admits any number of machines for as long as its pool exists
   */
  public record Ticket(Digest network, Digest secret, boolean isPool) {
    /** Returns the key pair whose peer id represents the pool in the member list. */
    public KeyPair poolKey() {
      return KeyPair.fromSeed(secret.toBytes());
    }

    /** Omits the secret, so that it cannot leak into logs. */
    @Override
    public String toString() {
      return "ticket for " + network;
    }
  }

  /** The maximum number of addresses in an invitation. */
  public static final int MAX_ADDRESSES = 8;

  /** The prefix of every encoded invitation. */
  public static final String PREFIX = "grapevine-";

  private static final byte FOR_MACHINE = 2;
  private static final byte FOR_POOL = 3;
  private static final int CHECKSUM_BYTES = 4;

  /** Drops the addresses beyond {@link #MAX_ADDRESSES}. */
  public Invitation {
    addresses = addresses.stream().limit(MAX_ADDRESSES).toList();
  }

  /** Creates an invitation with the current Grapevine version. */
  public Invitation(PreSharedKey key, PeerId inviter, List<Multiaddr> addresses, Ticket ticket) {
    this(key, inviter, addresses, ticket, Version.CURRENT);
  }

  /**
   * Encodes the invitation as one line: the prefix, then the content and its checksum in URL-safe
   * Base64.
   */
  public String toLine() {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    write(content, version.getBytes(US_ASCII));
    content.write(ticket.isPool() ? FOR_POOL : FOR_MACHINE);
    content.writeBytes(key.toBytes());
    content.writeBytes(ticket.network().toBytes());
    content.writeBytes(ticket.secret().toBytes());
    write(content, inviter.toBytes());
    addresses.forEach(address -> write(content, address.toBytes()));
    byte[] bytes = content.toByteArray();
    content.writeBytes(checksum(bytes));
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(content.toByteArray());
  }

  /** Returns a copy with the given inviter addresses, or this invitation if the list is empty. */
  public Invitation at(List<Multiaddr> others) {
    List<Multiaddr> bare = others.stream().map(Multiaddr::withoutPeer).toList();
    return bare.isEmpty() ? this : new Invitation(key, inviter, bare, ticket, version);
  }

  /**
   * Writes a field with a two-byte length prefix, which is enough even for an address with a DNS
   * name.
   */
  private static void write(ByteArrayOutputStream content, byte[] bytes) {
    content.write(bytes.length >> 8);
    content.write(bytes.length);
    content.writeBytes(bytes);
  }

  private static byte[] checksum(byte[] bytes) {
    return Arrays.copyOf(Digest.of(bytes).toBytes(), CHECKSUM_BYTES);
  }

  /**
   * Parses an encoded invitation. White space is ignored, since the line may have been wrapped.
   *
   * @throws MalformedException if the line is incomplete or invalid; the message is suitable for
   *     users
   */
  public static Invitation parse(String line) throws MalformedException {
    String text = line.replaceAll("\\s", "");
    if (!text.startsWith(PREFIX)) {
      throw new MalformedException(
          "This is not an invitation: an invitation begins with %s.".formatted(PREFIX));
    }
    try {
      byte[] all = Base64.getUrlDecoder().decode(text.substring(PREFIX.length()));
      int length = Math.max(0, all.length - CHECKSUM_BYTES);
      byte[] content = Arrays.copyOf(all, length);
      if (Arrays.equals(checksum(content), Arrays.copyOfRange(all, length, all.length))) {
        return read(ByteBuffer.wrap(content));
      }
    } catch (IllegalArgumentException | BufferUnderflowException cut) {
      throw broken();
    }
    throw broken();
  }

  private static MalformedException broken() {
    return new MalformedException(
        "The invitation is incomplete or damaged. Copy the whole line again, from %s to its end."
            .formatted(PREFIX));
  }

  private static Invitation read(ByteBuffer content) throws MalformedException {
    String version = new String(next(content), US_ASCII);
    if (!Version.isValid(version)) {
      throw broken();
    }
    byte form = content.get();
    if (form != FOR_MACHINE && form != FOR_POOL) {
      throw new MalformedException(
          "The invitation comes from Grapevine %s, and this machine has %s. Install the same version on both."
              .formatted(version, Version.CURRENT));
    }
    PreSharedKey key = PreSharedKey.of(Statement.next(content, PreSharedKey.BYTES));
    Ticket ticket =
        new Ticket(Statement.digest(content), Statement.digest(content), form == FOR_POOL);
    PeerId inviter = PeerId.decode(next(content));
    List<Multiaddr> addresses = new ArrayList<>();
    while (content.hasRemaining()) {
      addresses.add(Multiaddr.decode(next(content)));
    }
    return new Invitation(key, inviter, addresses, ticket, version);
  }

  private static byte[] next(ByteBuffer content) {
    return Statement.next(content, Short.toUnsignedInt(content.getShort()));
  }

  /** Omits the key, so that it cannot leak into logs. */
  @Override
  public String toString() {
    return "invitation by " + inviter;
  }
}
