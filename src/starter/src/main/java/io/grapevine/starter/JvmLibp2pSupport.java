package io.grapevine.starter;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.MultiaddrProtocol;
import io.grapevine.libp2p.resources.AccessList;
import io.grapevine.network.StackProvider;
import io.grapevine.starter.settings.NetworkAccessProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.StartupException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.springframework.core.env.PropertyResolver;

/** Finds the adapter for jvm-libp2p, and refuses the settings that it cannot honour. */
final class JvmLibp2pSupport {
  private JvmLibp2pSupport() {}

  /**
   * @throws StartupException if the jar was built without the adapter
   */
  static StackProvider provider() {
    return ServiceLoader.load(StackProvider.class, StackProvider.class.getClassLoader())
        .findFirst()
        .orElseThrow(
            () ->
                new StartupException(
                    "grapevine.network.stack is jvm-libp2p, but this jar was built without that"
                        + " library, which is not on Maven Central. Remove the setting, or run"
                        + " `./mvnw -Pjvm-libp2p -DskipTests package` and start"
                        + " target/jvm-libp2p/grapevine.jar. See docs/develop/jvm-libp2p.md."));
  }

  /**
   * Checks the settings before the peer has created a private network that it could not use.
   *
   * @param keyFile the file of the peer's identity
   * @param given the resolver that distinguishes the operator's settings from the defaults
   * @throws StartupException if the adapter is missing, or with all reasons why it cannot start
   */
  static void check(
      NetworkProperties network,
      NetworkAccessProperties access,
      Path keyFile,
      PropertyResolver given) {
    StackProvider _ = provider();
    List<String> reasons = refusals(network, access, keyFile, given);
    if (!reasons.isEmpty()) {
      throw new StartupException(
          "This peer cannot run on jvm-libp2p. Remove grapevine.network.stack, or change these"
              + " settings:\n- "
              + String.join("\n- ", reasons));
    }
  }

  static List<String> refusals(
      NetworkProperties network,
      NetworkAccessProperties access,
      Path keyFile,
      PropertyResolver given) {
    List<String> reasons = new ArrayList<>();
    if (MembershipLoader.isPrivate(network, keyFile)) {
      reasons.add(
          "jvm-libp2p has no pre-shared keys, so the peer cannot be in a private network, by"
              + " invitation, by a secret or by grapevine.network.key-file. Set"
              + " grapevine.network.open=true on all peers, and let a firewall keep strangers"
              + " out.");
    }
    if (!access.toAccessList().equals(AccessList.ALL)) {
      reasons.add(
          "The adapter does not filter connections. Remove grapevine.network.access, and use a"
              + " firewall.");
    }
    // This is on by default, where it means "if possible".
    if (given.getProperty("grapevine.network.mdns", Boolean.class, false)) {
      reasons.add(
          "The adapter does not find peers by multicast DNS. Remove grapevine.network.mdns, and"
              + " list the peers in grapevine.network.bootstrap.");
    }

    reasons.addAll(addressRefusals(network));
    return reasons;
  }

  private static List<String> addressRefusals(NetworkProperties network) {
    List<String> reasons = new ArrayList<>();
    for (Multiaddr address : network.listen()) {
      if (!address.isPlainTcp() || address.ip().isEmpty()) {
        reasons.add(
            "grapevine.network.listen has %s, but the adapter listens only at /ip4 or /ip6 with /tcp."
                .formatted(address));
      }
    }
    for (Multiaddr address : network.bootstrap()) {
      if (!isDialable(address)) {
        reasons.add(
            ("grapevine.network.bootstrap has %s, but the adapter dials only /ip4, /ip6, /dns4 or"
                    + " /dns6 with /tcp, and uses no relay.")
                .formatted(address));
      } else if (address.peer().isEmpty()) {
        reasons.add(
            ("grapevine.network.bootstrap has %s, but jvm-libp2p dials only a peer whose id it"
                    + " knows. Append /p2p/ and the id that the other peer logs at its start.")
                .formatted(address));
      }
    }
    return reasons;
  }

  private static boolean isDialable(Multiaddr address) {
    MultiaddrProtocol first = address.components().getFirst().protocol();
    return address.isPlainTcp()
        && first != MultiaddrProtocol.DNS
        && first != MultiaddrProtocol.DNSADDR;
  }
}
