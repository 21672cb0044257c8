package io.grapevine.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.StartupException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MembershipLoaderTest {
  private final KeyPair identity = KeyPair.generate(new SecureRandom());

  @TempDir private Path data;

  @Test
  void reachablePeerBeginsANetworkAsItsAdministratorAndKeepsIt() throws Exception {
    Membership first = load("/ip4/0.0.0.0/tcp/0");

    assertThat(first.administrators()).containsExactly(identity.peerId());
    assertThat(load("/ip4/127.0.0.1/tcp/0").keys()).hasSize(1).isEqualTo(first.keys());
  }

  @Test
  void malformedKeyFileStopsTheStartAndIsNotReplaced() throws Exception {
    Path file = Files.writeString(data.resolve("swarm.key"), "not a key");

    assertThatThrownBy(() -> load("/ip4/127.0.0.1/tcp/0", file))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(file + " (grapevine.network.key-file) is malformed");
    assertThat(file).hasContent("not a key");
  }

  @Test
  void unreadableKeyFileStopsTheStart() throws Exception {
    Path folder = Files.createDirectory(data.resolve("swarm.key"));

    assertThatThrownBy(() -> load("/ip4/127.0.0.1/tcp/0", folder))
        .isInstanceOf(StartupException.class)
        .hasMessageContaining(folder + " (grapevine.network.key-file) cannot be read");
  }

  @Test
  void peerOnLoopbackBeginsNoNetwork() throws Exception {
    assertThat(load("/ip4/127.0.0.1/tcp/0").isPrivate()).isFalse();
    assertThat(data).isEmptyDirectory();
  }

  private Membership load(String listen) throws MalformedException {
    return load(listen, null);
  }

  private Membership load(String listen, @Nullable Path keyFile) throws MalformedException {
    NetworkProperties properties =
        new NetworkProperties(
            List.of(Multiaddr.parse(listen)),
            List.of(),
            List.of(),
            List.of(),
            false,
            null,
            keyFile,
            false,
            NetworkProperties.Stack.GRAPEVINE,
            null);
    return MembershipLoader.of(properties, identity, data.resolve("peer.key"));
  }
}
