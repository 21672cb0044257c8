package io.grapevine.starter;

import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.multiformats.MultiaddrProtocol;
import io.grapevine.network.StackProvider;
import io.grapevine.starter.settings.NetworkAccessProperties;
import io.grapevine.starter.settings.NetworkProperties;
import io.grapevine.starter.settings.StartupException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.ServiceLoader;
import org.springframework.core.env.PropertyResolver;

/** Loads the jvm-libp2p adapter, and rejects settings that it does not support. */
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
   * Checks the settings. Called early, so that the peer does not create a private network that it
   * cannot use.
   *
   * @param keyFile the peer's identity key file
   * @param given the resolver that distinguishes the operator's settings from the defaults
   * @throws StartupException if the adapter is missing, or any setting is unsupported; the message
   *     lists all such settings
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
          "jvm-libp2p does not support pre-shared keys, so the peer cannot join a private network"
              + " with an invitation, a secret or grapevine.network.key-file. Set"
              + " grapevine.network.open=true on all peers, and use a firewall to block untrusted"
              + " peers.");
    }
    if (!access.deniedNetworks().isEmpty()) {
      reasons.add(
          "The adapter does not filter connections. Remove grapevine.network.access, and use a"
              + " firewall.");
    }
    // Reject mDNS only if it is set explicitly. The default of true means "if supported".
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
            "grapevine.network.listen contains %s, but the adapter listens only on /ip4 or /ip6 with /tcp."
                .formatted(address));
      }
    }
    for (Multiaddr address : network.bootstrap()) {
      if (!isDialable(address)) {
        reasons.add(
            ("grapevine.network.bootstrap contains %s, but the adapter dials only /ip4, /ip6, /dns4"
                    + " or /dns6 with /tcp, and uses no relay.")
                .formatted(address));
      } else if (address.peer().isEmpty()) {
        reasons.add(
            ("grapevine.network.bootstrap contains %s, but jvm-libp2p dials only a peer whose id it"
                    + " knows. Append /p2p/ and the id that the other peer logs at startup.")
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
