package io.grapevine.network.membership;

import static io.grapevine.network.membership.MemberCodec.decode;
import static io.grapevine.network.membership.MemberCodec.encode;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.SecretFile;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.NetworkFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The file that stores the network key, the member list, open invitations and addresses. It is
 * located next to the peer's private key, and is readable only by its owner.
 */
public record MembershipFile(Path path) implements MembershipStore {

  /** Returns the membership file next to the given key file. */
  public static MembershipFile beside(Path keyFile) {
    return new MembershipFile(keyFile.resolveSibling("network.keys"));
  }

  /** Overwrites the file with a new network that has the given key and members. */
  public void create(PreSharedKey key, MemberList list) throws IOException {
    save(NetworkState.of(List.of(key), list));
  }

  /**
   * Reads the file.
   *
   * @throws IOException if it cannot be read; the message says what to do
   */
  NetworkState load() throws IOException {
    try {
      return parse(read());
    } catch (InvalidProtocolBufferException
        | MalformedException
        | IllegalArgumentException
        | DateTimeException broken) {
      throw new IOException(
          "The file %s is damaged (%s). Restore it from a backup, or join again with a new invitation."
              .formatted(path, broken.getMessage()),
          broken);
    } catch (IOException unreadable) {
      throw new IOException(
          "The network keys in %s cannot be read: %s. Start the peer as the user that owns the file."
              .formatted(path, unreadable),
          unreadable);
    }
  }

  @Override
  public byte[] read() throws IOException {
    return Files.readAllBytes(path);
  }

  @Override
  public void write(byte[] state) throws IOException {
    SecretFile.replace(path, state);
  }

  @Override
  public String toString() {
    return path.toString();
  }

  static NetworkState parse(byte[] encoded) throws IOException {
    NetworkFile file = NetworkFile.parseFrom(encoded);
    List<PreSharedKey> keys = List.of(PreSharedKey.of(file.getKey().toByteArray()));
    List<Statement> statements = decode(file.getStatementsList(), Statement::decode);
    Map<Digest, NetworkState.OpenInvitation> invitations = new HashMap<>();
    file.getOpenInvitationsMap()
        .forEach(
            (id, open) ->
                invitations.put(
                    new Digest(id),
                    new NetworkState.OpenInvitation(
                        Instant.ofEpochSecond(open.getExpiresAt()),
                        Rights.parse(open.getRights()))));
    return new NetworkState(
        keys,
        MemberList.of(statements),
        invitations,
        decode(file.getAddressesList(), Multiaddr::decode),
        decode(file.getOwnAddressesList(), Multiaddr::decode),
        decode(file.getInviterAddressesList(), Multiaddr::decode),
        file.getPoolProof().isEmpty() ? null : Statement.decode(file.getPoolProof().toByteArray()));
  }

  /** Replaces the file atomically. */
  void save(NetworkState state) throws IOException {
    write(format(state));
  }

  static byte[] format(NetworkState state) {
    NetworkFile.Builder file =
        NetworkFile.newBuilder()
            .setKey(ByteString.copyFrom(state.keys().getFirst().toBytes()))
            .addAllAddresses(encode(state.addresses(), Multiaddr::toBytes))
            .addAllOwnAddresses(encode(state.own(), Multiaddr::toBytes))
            .addAllInviterAddresses(encode(state.inviter(), Multiaddr::toBytes));
    if (state.poolProof() != null) {
      file.setPoolProof(ByteString.copyFrom(state.poolProof().toBytes()));
    }
    file.addAllStatements(encode(state.list().statements(), Statement::toBytes));
    state
        .invitations()
        .forEach(
            (id, open) ->
                file.putOpenInvitations(
                    id.hex(),
                    NetworkFile.OpenInvitation.newBuilder()
                        .setExpiresAt(open.expiresAt().getEpochSecond())
                        .setRights(open.rights().toText())
                        .build()));
    return file.build().toByteArray();
  }
}
