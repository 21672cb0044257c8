package io.grapevine.libp2p.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class OwnAddressesTest {

  @Test
  void addressesFollowTheMachineToAnotherNetworkUnlessTheyAreConfigured() throws Exception {
    List<Multiaddr> home = List.of(Multiaddr.parse("/ip4/192.168.1.7/tcp/4001"));
    List<Multiaddr> office = List.of(Multiaddr.parse("/ip4/10.0.0.7/tcp/4001"));
    AtomicReference<List<Multiaddr>> interfaces = new AtomicReference<>(home);
    OwnAddresses own =
        new OwnAddresses(KeyPair.generate(new SecureRandom()), InstantSource.system());
    own.listening(interfaces::get);
    OwnAddresses.Published before = own.published();
    assertThat(before.addresses()).isEqualTo(home);

    interfaces.set(office);
    long later = System.nanoTime() + OwnAddresses.READ_INTERVAL.toNanos();
    assertThat(own.tick(later)).isTrue();
    assertThat(own.published().addresses()).isEqualTo(office);
    assertThat(own.published().sequence()).isGreaterThan(before.sequence());
    assertThat(own.tick(later)).isFalse();

    own.announce(home);
    assertThat(own.published().addresses()).isEqualTo(home);
  }
}
