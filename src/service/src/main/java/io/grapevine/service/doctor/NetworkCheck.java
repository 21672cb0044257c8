package io.grapevine.service.doctor;

import static java.util.function.Predicate.not;
import static java.util.stream.Collectors.groupingBy;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.coordination.monitoring.Finding.Severity;
import io.grapevine.doctor.Diagnosis;
import io.grapevine.doctor.Diagnosis.Cause;
import io.grapevine.doctor.FailedJoin;
import io.grapevine.doctor.PortState;
import io.grapevine.doctor.Probes;
import io.grapevine.job.Version;
import io.grapevine.libp2p.host.DialException;
import io.grapevine.libp2p.host.DialException.Reason;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.Reachability;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.resources.AddressScope;
import io.grapevine.network.membership.Membership;
import java.io.IOException;
import java.net.Inet4Address;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Checks connectivity between this peer and the others, and compares their clocks, versions and
 * names. A machine that is switched off is not a fault, so a missing response alone never causes a
 * warning.
 *
 * @param announcedPeers the peers that have announced themselves recently, and are therefore online
 * @param bootstrap the configured bootstrap addresses
 * @param hasCommand whether advice may use the command {@code grapevine}, which an application
 *     lacks
 */
record NetworkCheck(
    Host host,
    Membership membership,
    PeerNames names,
    Supplier<List<PeerId>> announcedPeers,
    List<Multiaddr> bootstrap,
    FailedJoin join,
    InstantSource clock,
    boolean hasCommand)
    implements Finding.Check {
  /** Maximum number of peers queried per check. */
  private static final int MAX_PEERS = 16;

  /**
   * Maximum clock skew that is not reported. A larger skew makes timestamps from different machines
   * hard to compare.
   */
  private static final long CLOCK_TOLERANCE_SECONDS = 10;

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);
  private static final Set<Reason> WRONG_PEER_REASONS =
      Set.of(Reason.FOREIGN_NETWORK, Reason.IDENTITY_MISMATCH, Reason.UPGRADE_FAILED);

  /**
   * @param ahead a lower bound on how many seconds the peer's clock is ahead of the local clock,
   *     allowing for the round trip; negative if it is behind
   */
  private record PeerCheckup(PeerId peer, Checkup checkup, long ahead) {}

  @Override
  public List<Finding> examine() {
    // Dial first, because a dial may establish a connection or reveal that this peer was removed.
    List<Finding> missed = dialMissing();
    List<Finding> found = new ArrayList<>();
    if (membership.isRemoved() || others().findAny().isEmpty()) {
      join.examine().ifPresent(found::add);
    }
    if (membership.isRemoved()) {
      found.add(
          Finding.error(
              "network",
              "This machine was removed from its network.",
              hasCommand
                  ? "To rejoin, run grapevine invite on an administrator, with this machine's work"
                      + " types or --member, and grapevine serve --join here."
                  : "To rejoin, set grapevine.network.invitation to a new invitation."));
      return found;
    }
    found.addAll(missed);
    if (!host.connectedPeers().isEmpty()) {
      found.addAll(checkOnlinePeers());
    }
    found.addAll(duplicateNames());
    found.addAll(versions());
    found.add(summary());
    return found;
  }

  private Stream<PeerId> others() {
    return membership.members().stream().filter(peer -> !peer.equals(host.peerId()));
  }

  private Set<PeerId> online() {
    Set<PeerId> online = new LinkedHashSet<>(host.connectedPeers());
    online.addAll(announcedPeers.get());
    online.removeIf(peer -> peer.equals(host.peerId()) || !membership.isMember(peer));
    return online;
  }

  private Finding summary() {
    int count = host.connectedPeers().size();
    if (count > 0) {
      return Finding.ok("network", "This peer is connected to %s.".formatted(peers(count)));
    }
    if (others().findAny().isPresent()) {
      return new Finding(
          Severity.NOTE,
          "network",
          "No other member is connected. That is normal if they are all switched off.",
          null);
    }

    return Finding.ok("network", "This is the only machine in its network.");
  }

  private static String peers(int count) {
    return count == 1 ? "one other peer" : count + " other peers";
  }

  private Optional<String> publicIpv4() {
    return host.addresses().stream()
        .flatMap(address -> address.ip().stream())
        .filter(ip -> ip instanceof Inet4Address && AddressScope.isPublic(ip))
        .map(ip -> ip.getHostAddress())
        .findFirst();
  }

  // Members that are not connected

  /**
   * Dials the members that are not online. Bootstrap addresses are dialled only if this peer has no
   * connections.
   */
  private List<Finding> dialMissing() {
    boolean isAlone = host.connectedPeers().isEmpty();
    Set<PeerId> present = isAlone ? Set.of() : online();
    Map<Optional<PeerId>, List<Multiaddr>> known =
        Stream.concat(
                isAlone ? bootstrap.stream() : Stream.empty(), membership.addresses().stream())
            .filter(Multiaddr::isPlainTcp)
            .collect(groupingBy(PeerId::at));
    known
        .keySet()
        .removeIf(
            peer ->
                peer.filter(id -> present.contains(id) || !membership.isMember(id)).isPresent());
    return Probes.found(List.copyOf(known.entrySet()), one -> dial(one.getKey(), one.getValue()));
  }

  /** Dials a member, or whichever peer is at the configured addresses. */
  private Optional<Finding> dial(Optional<PeerId> peer, List<Multiaddr> addresses) {
    List<IOException> failures = Probes.found(addresses, this::connect);
    if (failures.size() < addresses.size()) {
      return Optional.empty();
    }
    String name = peer.map(names::label).orElse("the bootstrap peer");
    String subject = peer.isPresent() ? "peer " + name : "bootstrap";
    for (IOException failure : failures) {
      if (failure instanceof DialException dial && WRONG_PEER_REASONS.contains(dial.reason())) {
        String message =
            "Something else answers at the address of %s: %s.".formatted(name, dial.getMessage());
        return Optional.of(Finding.warning(subject, message, adviceOnNewAddress(peer)));
      }
    }
    List<Multiaddr> allowed = allowedToProbe(addresses);
    Diagnosis why =
        allowed.isEmpty() ? denied(name, failures.getFirst()) : Diagnosis.of(name, allowed);
    if (why.cause() == Cause.OPEN) {
      return Optional.empty();
    }
    List<Multiaddr> former = membership.formerAddresses();
    boolean hasMet =
        !host.connectedPeers().isEmpty()
            || others().anyMatch(other -> names.find(other).isPresent());
    boolean isCutOff =
        !former.isEmpty() && Set.of(Cause.OTHER_SUBNET, Cause.NO_ROUTE).contains(why.cause());
    String message = why.message();
    if (!former.isEmpty()) {
      message +=
          " %s itself is no longer at %s."
              .formatted(names.own(), Diagnosis.text(former.getFirst()));
    }
    message +=
        peer.flatMap(names::lastSeen)
            .map(
                at ->
                    String.format(
                        Locale.ROOT, " %s was last seen on %tF at %<tR.", name, at.toEpochMilli()))
            .orElse("");
    Severity severity =
        isCutOff || why.cause() == Cause.FIREWALL ? Severity.WARNING : Severity.NOTE;
    String advice =
        switch (why.cause()) {
          case SILENT, OTHER_SUBNET -> adviceOnNewAddress(peer) + " " + why.advice();
          case OPEN, STOPPED, FIREWALL -> why.advice() + " " + adviceOnNewAddress(peer);
          case NO_ROUTE -> why.advice();
        };
    return Optional.of(new Finding(hasMet ? severity : Severity.ERROR, subject, message, advice));
  }

  /** Leaves out denied addresses, because probes bypass the host's filter. */
  private List<Multiaddr> allowedToProbe(List<Multiaddr> addresses) {
    return addresses.stream()
        .filter(address -> address.isPlainTcp() && !host.mayBeDenied(address))
        .map(Multiaddr::withoutPeer)
        .toList();
  }

  private static Diagnosis denied(String name, IOException failure) {
    return new Diagnosis(
        Cause.NO_ROUTE,
        "This machine cannot dial %s: %s.".formatted(name, failure.getMessage()),
        "Check that it is running, and that grapevine.network.access.denied-networks does not"
            + " contain its address.");
  }

  /**
   * Explains what to do if the peer's address has changed. A new invitation carries the inviter's
   * current addresses. Both machines pick the same inviter, so that their advice is consistent.
   */
  private String adviceOnNewAddress(Optional<PeerId> peer) {
    List<PeerId> administrators = membership.administrators();
    if (peer.filter(membership::needsInvitation).isEmpty()) {
      return "If it has a new address, correct grapevine.network.bootstrap. Both peers need the"
          + " same network key.";
    }
    List<PeerId> both = List.of(host.peerId(), peer.get());
    PeerId inviter =
        administrators.stream()
            .filter(both::contains)
            .findFirst()
            .orElse(administrators.getFirst());
    List<String> joining = both.stream().filter(not(inviter::equals)).map(names::label).toList();
    String advice =
        hasCommand
            ? "If it has a new address, run grapevine invite with work types or --member on %s, and"
                + " grapevine serve --join on %s."
            : "If it has a new address, create an invitation on %s, and start %s with it.";
    return advice.formatted(names.label(inviter), String.join(" and ", joining));
  }

  private Optional<IOException> connect(Multiaddr address) {
    try {
      PeerId _ = host.connect(address, DIAL_LIMIT);
      return Optional.empty();
    } catch (IOException failed) {
      return failed instanceof DialException dial && dial.reason() == Reason.SELF
          ? Optional.empty()
          : Optional.of(failed);
    }
  }

  // Members that are online

  private List<Finding> checkOnlinePeers() {
    List<PeerId> online = new ArrayList<>(online());
    Collections.shuffle(online);
    List<Finding> found = Collections.synchronizedList(new ArrayList<>());
    List<PeerCheckup> answers =
        Probes.found(online.stream().limit(MAX_PEERS).toList(), peer -> ask(peer, found));
    ownPort(answers).ifPresent(found::add);
    announced().ifPresent(found::add);
    found.addAll(clocks(answers));
    return found;
  }

  private Optional<PeerCheckup> ask(PeerId peer, List<Finding> found) {
    try {
      long before = clock.millis();
      Checkup checkup = DiagnosticProtocol.ask(host, peer);
      long inTime = Math.clamp(checkup.getTime(), before, Math.max(before, clock.millis()));
      checkPath(peer).ifPresent(found::add);
      return Optional.of(new PeerCheckup(peer, checkup, checkup.getTime() / 1000 - inTime / 1000));
    } catch (IOException failed) {
      // Report nothing for a peer that is still connected: it is running another version, or has
      // just been switched off.
      if (!host.isConnected(peer)) {
        diagnose(peer)
            .filter(why -> why.cause() != Cause.STOPPED && online().contains(peer))
            .map(
                why ->
                    about(
                        peer,
                        Severity.WARNING,
                        "Other members can reach it, but jobs from this machine cannot.",
                        why))
            .ifPresent(found::add);
      }
      return Optional.empty();
    }
  }

  /** Reports a connected peer that is reachable only through a relay, or whose port is blocked. */
  private Optional<Finding> checkPath(PeerId peer) {
    if (DiagnosticProtocol.observed(host, peer).isEmpty()) {
      String effect = "Jobs pass through another member, which is slower.";
      return diagnose(peer).map(why -> about(peer, Severity.NOTE, effect, why));
    }
    return DiagnosticProtocol.port(host, peer)
        .filter(port -> membership.isPrivate() && PortState.probe(port) != PortState.OPEN)
        .map(port -> about(peer, Severity.NOTE, "Jobs still reach it.", blocked(peer, port)));
  }

  private Diagnosis blocked(PeerId peer, Multiaddr port) {
    String message =
        "%s is connected, but this machine cannot dial it at %s."
            .formatted(names.label(peer), Diagnosis.text(port));
    return new Diagnosis(Cause.FIREWALL, message, Diagnosis.firewall(names.label(peer), port));
  }

  /** Diagnoses why an online peer cannot be dialled at its announced addresses. */
  private Optional<Diagnosis> diagnose(PeerId peer) {
    List<Multiaddr> stated =
        allowedToProbe(
            AddressScope.of(host.addresses()).admitted(host.peerStore().addresses(peer)));
    if (stated.isEmpty() || !membership.isPrivate()) {
      return Optional.empty();
    }
    Diagnosis why = Diagnosis.of(names.label(peer), stated);
    return Optional.of(why).filter(_ -> why.cause() != Cause.OPEN);
  }

  private Finding about(PeerId peer, Severity severity, String effect, Diagnosis why) {
    String subject = "peer " + names.label(peer);
    return new Finding(severity, subject, why.message() + " " + effect, why.advice());
  }

  private Optional<Finding> ownPort(List<PeerCheckup> answers) {
    List<PeerCheckup> tried = answers.stream().filter(one -> one.checkup().hasOpen()).toList();
    if (tried.isEmpty() || tried.stream().anyMatch(one -> one.checkup().getOpen())) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.warning(
            "port",
            "%s cannot dial this machine, so only outbound connections work."
                .formatted(names.label(tried.getFirst().peer())),
            Diagnosis.firewall("this machine", host.addresses().getFirst())));
  }

  /**
   * Warns if other peers observe a NAT address that differs from the public address that this peer
   * announces.
   */
  private Optional<Finding> announced() {
    Reachability self = host.reachability().get(host.peerId());
    if (self == null || self.kind() == Reachability.Kind.DIRECT) {
      return Optional.empty();
    }
    String lead = "The address of this machine has changed. " + self.detail() + " It announces ";
    String advice = "Correct grapevine.network.announce.";
    return publicIpv4().map(ip -> Finding.warning("address", lead + ip + ".", advice));
  }

  /**
   * Reports clock skew. If every other peer disagrees with the local clock, the local clock is
   * reported as wrong.
   */
  private List<Finding> clocks(List<PeerCheckup> answers) {
    List<PeerCheckup> wrong =
        answers.stream().filter(one -> Math.abs(one.ahead()) > CLOCK_TOLERANCE_SECONDS).toList();
    if (wrong.isEmpty()) {
      String message = "This machine's clock is in sync with %s.".formatted(peers(answers.size()));
      return answers.isEmpty() ? List.of() : List.of(Finding.ok("clock", message));
    }
    if (wrong.size() < answers.size()) {
      return wrong.stream()
          .map(one -> clock(names.label(one.peer()), one.ahead(), "this one", "there"))
          .toList();
    }
    PeerCheckup one = wrong.getFirst();
    String where = wrong.size() == 1 ? "on both" : "here";
    return List.of(
        clock("this machine", -one.ahead(), "that of " + names.label(one.peer()), where));
  }

  private static Finding clock(String owner, long ahead, String other, String where) {
    return Finding.warning(
        "clock",
        "The clock of %s is %s s %s %s."
            .formatted(owner, Math.abs(ahead), ahead > 0 ? "ahead of" : "behind", other),
        "Turn on time synchronisation (NTP) %s.".formatted(where));
  }

  private List<Finding> versions() {
    List<Finding> found = new ArrayList<>();
    for (PeerId peer : host.connectedPeers()) {
      String version = Version.ofAgent(host.peerStore().agent(peer)).orElse(Version.CURRENT);
      if (!version.equals(Version.CURRENT)) {
        String message =
            "%s has Grapevine %s, and this machine has %s. They may not work together."
                .formatted(names.label(peer), version, Version.CURRENT);
        String advice = "Install the same version on both, and restart their peers.";
        found.add(Finding.warning("version", message, advice));
      }
    }
    return found;
  }

  /**
   * Reports machines that share a name. Offline machines count only if they were invited, because
   * the operator cannot remove the stale identity of a machine that joined without an invitation.
   */
  private List<Finding> duplicateNames() {
    Set<PeerId> online = online();
    online.add(host.peerId());
    Map<Optional<String>, List<PeerId>> byName =
        membership.members().stream()
            .filter(it -> online.contains(it) || membership.needsInvitation(it))
            .collect(groupingBy(names::find));
    List<Finding> found = new ArrayList<>();
    for (List<PeerId> sameName : byName.values()) {
      if (sameName.size() > 1 && names.find(sameName.getFirst()).isPresent()) {
        String advice = "Start one of them with another grapevine.name.";
        for (PeerId off : sameName.stream().filter(not(online::contains)).limit(1).toList()) {
          advice +=
              " If one is an old installation, "
                  + (hasCommand ? "run: grapevine remove " : "remove the member ")
                  + off;
        }
        String name = names.find(sameName.getFirst()).orElseThrow();
        String message = "%s machines have the name %s.".formatted(sameName.size(), name);
        found.add(Finding.warning("machine names", message, advice));
      }
    }
    return found;
  }
}
