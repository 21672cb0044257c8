package io.grapevine.cli.common;

import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.doctor.FailedJoin;
import io.grapevine.files.PrivateFiles;
import io.grapevine.job.Version;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.identity.KeyFile;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MembershipException;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.MembershipFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Implements {@code --join}, which redeems an invitation before the peer starts. A container or
 * systemd unit passes the option on every start, so an existing member must be able to start even
 * if its invitation is already used or the inviter is offline.
 */
public record Joining(Terminal terminal, Settings settings) {

  /** Whether this machine has already joined a network founded by another machine. */
  public boolean hasJoined() throws IOException {
    Path keyFile = settings.identityKeyFile();
    return Files.exists(keyFile)
        && JoinClient.hasJoined(
            KeyFile.loadOrCreate(keyFile).peerId(), MembershipFile.beside(keyFile));
  }

  public void join() throws IOException {
    if (AddressFile.find(settings.accessKeyFile()).isPresent()) {
      throw new IOException(
          "A peer is already running with this data folder. Stop it, and join again.");
    }
    Path keyFile = settings.identityKeyFile();
    PrivateFiles.createDirectoryOf(keyFile);
    KeyPair identity = KeyFile.loadOrCreate(keyFile);
    MembershipFile file = MembershipFile.beside(keyFile);
    boolean hasJoined = hasJoined();
    String line = terminal.variable("GRAPEVINE_INVITATION").orElse(null);
    if (line == null) {
      line =
          terminal.ask(
              hasJoined
                  ? "Paste an invitation, or press Enter to stay in the current network:"
                  : "Paste the invitation that grapevine invite prints on the other machine:");
    }
    if (line.isBlank() && hasJoined) {
      return;
    }
    Invitation invitation = Invitation.parse(line).at(settings.bootstrap());
    if (invitation.inviter().equals(identity.peerId())) {
      throw new IOException(
          "The data folder %s was copied from the inviting machine, including its keys. Delete the peer's files from this copy, and join again. Exclude that folder when you copy a project."
              .formatted(keyFile.getParent()));
    }
    if (!JoinClient.rejoin(invitation, identity.peerId(), file)) {
      if (hasJoined) {
        terminal.note(
            "%s already has the identity of a member. If this folder was copied from another machine, delete the peer's files from the copy, and join with a new invitation."
                .formatted(keyFile.getParent()));
      }
      redeem(invitation, identity, file);
    }
  }

  private void redeem(Invitation invitation, KeyPair identity, MembershipFile file)
      throws IOException {
    if (!invitation.version().equals(Version.CURRENT)) {
      terminal.note(
          "The inviting machine has Grapevine %s, and this one has %s. Install the same version on both."
              .formatted(invitation.version(), Version.CURRENT));
    }
    FailedJoin latest = new FailedJoin(file.path().resolveSibling(""));
    try {
      JoinClient.join(invitation, identity, file);
      latest.forget();
      terminal.note("This machine has joined the network.");
    } catch (MembershipException | DialException failed) {
      String reason = String.valueOf(failed.getMessage());
      if (JoinClient.isMember(invitation, identity.peerId(), file)) {
        terminal.note(
            "This machine is still a member, although the invitation did not work: " + reason);
        return;
      }
      latest.record(reason, failed instanceof DialException ? invitation.addresses() : List.of());
      throw new IOException(lastFailure(latest.data()).orElse(reason), failed);
    }
  }

  /**
   * Returns the cause of the last failed join in this data folder, with advice. Returns empty if
   * the last join did not fail.
   */
  static Optional<String> lastFailure(Path data) {
    return new FailedJoin(data).examine().map(why -> why.message() + " " + why.advice());
  }
}
