package io.grapevine.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.Version;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

class InvitationTest {
  private final SecureRandom random = new SecureRandom();

  @Test
  void invitationSurvivesEncodingAndParsing() throws Exception {
    Invitation invitation = invitation();

    assertThat(Invitation.parse(invitation.toLine())).isEqualTo(invitation);
    assertThat(invitation.toLine()).startsWith("grapevine-").hasSizeLessThan(300);
  }

  @Test
  void invitationContainsTheVersionOfTheInviter() throws Exception {
    Invitation any = invitation();
    String line =
        new Invitation(any.key(), any.inviter(), List.of(), any.ticket(), "9.1.0").toLine();

    assertThat(Invitation.parse(line).version()).isEqualTo("9.1.0");
  }

  @Test
  void invitationInAnUnknownFormatIsRefusedWithBothVersionsInTheError() {
    byte[] content = {0, 3, '9', '.', '1', 99};
    byte[] all = Arrays.copyOf(content, content.length + 4);
    System.arraycopy(Digest.of(content).toBytes(), 0, all, content.length, 4);
    String line = Invitation.PREFIX + Base64.getUrlEncoder().encodeToString(all);

    assertThatThrownBy(() -> Invitation.parse(line))
        .hasMessageContainingAll("Grapevine 9.1", "has " + Version.CURRENT);
  }

  @Test
  void invitationWithLineBreaksIsParsed() throws Exception {
    Invitation invitation = invitation();
    String line = invitation.toLine();

    assertThat(Invitation.parse(" " + line.substring(0, 50) + "\n  " + line.substring(50) + "\n"))
        .isEqualTo(invitation);
  }

  @Test
  void truncatedInvitationIsMalformed() throws Exception {
    String line = invitation().toLine();

    for (int length = 0; length < line.length(); length++) {
      String cut = line.substring(0, length);
      assertThatThrownBy(() -> Invitation.parse(cut))
          .isInstanceOf(MalformedException.class)
          .hasMessageContaining("grapevine-");
    }
  }

  private Invitation invitation() throws MalformedException {
    return new Invitation(
        PreSharedKey.generate(random),
        KeyPair.generate(random).peerId(),
        List.of(
            Multiaddr.parse("/ip4/192.168.1.5/tcp/4001"),
            Multiaddr.parse("/dns4/home.example.org/tcp/4001")),
        new Invitation.Ticket(Digest.of(new byte[1]), Digest.of(new byte[2]), false));
  }
}
