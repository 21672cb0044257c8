package io.grapevine.libp2p.host;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AddressWatchTest {
  @AutoClose private final Hosts hosts = new Hosts();

  @Test
  void connectionIsClosedWhenItsAddressIsGoneAndNotWhenAnotherComes() throws Exception {
    Host host = hosts.start();
    Hosts.connect(host, hosts.start());
    PeerLink link = host.links().getFirst();
    ConnectionTable table = new ConnectionTable(new PeerEvents());
    table.add(link);
    List<InetAddress> addresses = new ArrayList<>(List.of(link.connection().local().getAddress()));
    AtomicInteger changes = new AtomicInteger();
    AddressWatch watch = new AddressWatch(table, () -> addresses, changes::incrementAndGet);
    long step = Duration.ofSeconds(10).toNanos();
    watch.tick(0);

    addresses.add(InetAddress.ofLiteral("10.0.0.7"));
    watch.tick(step);
    watch.tick(2 * step);
    assertThat(changes).hasValue(1);
    assertThat(link.connection().usable()).isTrue();

    addresses.removeFirst();
    watch.tick(3 * step);
    assertThat(changes).hasValue(2);
    assertThat(link.connection().usable()).isFalse();
  }
}
