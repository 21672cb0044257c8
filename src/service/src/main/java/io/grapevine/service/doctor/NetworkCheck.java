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
 * Checks how this peer and the others reach each other, their clocks and their names. A machine
 * that is off is no fault, so silence alone never leads to a warning.
 *
 * @param heard the peers that have announced themselves recently, so that they are on
 * @param bootstrap the configured addresses of others
 */
record NetworkCheck(
    Host host,
    Membership membership,
    PeerNames names,
    Supplier<List<PeerId>> heard,
    List<Multiaddr> bootstrap,
    FailedJoin join,
    InstantSource clock)
    implements Finding.Check {
  /** Most peers that are asked. */
  private static final int MAX_PEERS = 16;

  /** A larger difference of two clocks confuses people who compare times. */
  private static final long CLOCK_TOLERANCE_SECONDS = 10;

  private static final Duration DIAL_LIMIT = Duration.ofSeconds(3);
  private static final Set<Reason> STRANGER =
      Set.of(Reason.FOREIGN_NETWORK, Reason.IDENTITY_MISMATCH, Reason.UPGRADE_FAILED);

  /**
   * @param ahead the number of seconds by which the clock of the peer is surely ahead of this one
   */
  private record PeerCheckup(PeerId peer, Checkup said, long ahead) {}

  @Override
  public List<Finding> examine() {
    // The dials may connect this peer, or tell it that it was removed.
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
              "To bring it back, run grapevine invite with its types or --member on an"
                  + " administrator, and grapevine serve --join here."));
      return found;
    }
    found.addAll(missed);
    if (!host.connectedPeers().isEmpty()) {
      found.addAll(askAll());
    }
    found.addAll(namesakes());
    found.addAll(versions());
    found.add(summary());
    return found;
  }

  private Stream<PeerId> others() {
    return membership.members().stream().filter(peer -> !peer.equals(host.peerId()));
  }

  private Set<PeerId> on() {
    Set<PeerId> on = new LinkedHashSet<>(host.connectedPeers());
    on.addAll(heard.get());
    on.removeIf(peer -> peer.equals(host.peerId()) || !membership.isMember(peer));
    return on;
  }

  private Finding summary() {
    int count = host.connectedPeers().size();
    if (count > 0) {
      return Finding.ok("network", "This peer is connected with %s.".formatted(peers(count)));
    }
    if (others().findAny().isPresent()) {
      return new Finding(
          Severity.NOTE,
          "network",
          "No other member is connected. That is normal if all are off.",
          null);
    }

    return Finding.ok("network", "This is the only machine of its network.");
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

  // The members that are missing

  /** The configured addresses only matter while this peer is alone. */
  private List<Finding> dialMissing() {
    boolean isAlone = host.connectedPeers().isEmpty();
    Set<PeerId> present = isAlone ? Set.of() : on();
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
    Diagnosis why = Diagnosis.of(name, addresses.stream().map(Multiaddr::withoutPeer).toList());
    if (why.cause() == Cause.OPEN) {
      String lead = "Something else answers at the address of " + name + ": ";
      String advice = adviceOnNewAddress(peer);
      return failures.stream()
          .filter(one -> one instanceof DialException dial && STRANGER.contains(dial.reason()))
          .findFirst()
          .map(one -> Finding.warning(subject, lead + one.getMessage() + ".", advice));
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

  /**
   * An invitation carries the current addresses of its maker. Both machines name the same
   * administrator for it, so that neither sends the user back to the other.
   */
  private String adviceOnNewAddress(Optional<PeerId> peer) {
    List<PeerId> administrators = membership.administrators();
    if (peer.filter(membership::needsInvitation).isEmpty()) {
      return "If it has a new address, correct grapevine.network.bootstrap. Both need the same"
          + " network key.";
    }
    List<PeerId> both = List.of(host.peerId(), peer.get());
    PeerId inviter =
        administrators.stream()
            .filter(both::contains)
            .findFirst()
            .orElse(administrators.getFirst());
    List<String> joining = both.stream().filter(not(inviter::equals)).map(names::label).toList();
    return "If it has a new address, run grapevine invite with its types or --member on %s, and grapevine serve --join on %s."
        .formatted(names.label(inviter), String.join(" and ", joining));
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

  // The members that are on

  private List<Finding> askAll() {
    List<PeerId> on = new ArrayList<>(on());
    Collections.shuffle(on);
    List<Finding> found = Collections.synchronizedList(new ArrayList<>());
    List<PeerCheckup> answers =
        Probes.found(on.stream().limit(MAX_PEERS).toList(), peer -> ask(peer, found));
    ownPort(answers).ifPresent(found::add);
    announced().ifPresent(found::add);
    found.addAll(clocks(answers));
    return found;
  }

  private Optional<PeerCheckup> ask(PeerId peer, List<Finding> found) {
    try {
      long before = clock.millis();
      Checkup said = DiagnosticProtocol.ask(host, peer);
      long inTime = Math.clamp(said.getTime(), before, Math.max(before, clock.millis()));
      way(peer).ifPresent(found::add);
      return Optional.of(new PeerCheckup(peer, said, said.getTime() / 1000 - inTime / 1000));
    } catch (IOException failed) {
      // A connected peer is of another version, or was switched off a moment ago.
      if (!host.isConnected(peer)) {
        diagnose(peer)
            .filter(why -> why.cause() != Cause.STOPPED && on().contains(peer))
            .map(
                why ->
                    about(
                        peer,
                        Severity.WARNING,
                        "Other members hear it, but no job from here reaches it.",
                        why))
            .ifPresent(found::add);
      }
      return Optional.empty();
    }
  }

  /** What is in the way to a peer that is connected all the same. */
  private Optional<Finding> way(PeerId peer) {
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

  /** Why a peer that is on cannot be dialled at the addresses that it states. */
  private Optional<Diagnosis> diagnose(PeerId peer) {
    List<Multiaddr> stated =
        AddressScope.of(host.addresses()).admitted(host.peerStore().addresses(peer));
    stated = stated.stream().filter(Multiaddr::isPlainTcp).toList();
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
    List<PeerCheckup> tried = answers.stream().filter(one -> one.said().hasOpen()).toList();
    if (tried.isEmpty() || tried.stream().anyMatch(one -> one.said().getOpen())) {
      return Optional.empty();
    }
    return Optional.of(
        Finding.warning(
            "port",
            "%s cannot dial this machine, so only connections that begin here work."
                .formatted(names.label(tried.getFirst().peer())),
            Diagnosis.firewall("this machine", host.addresses().getFirst())));
  }

  /** Others see a NAT at another address than the public one that this peer announces. */
  private Optional<Finding> announced() {
    Reachability self = host.reachability().get(host.peerId());
    if (self == null || self.kind() == Reachability.Kind.DIRECT) {
      return Optional.empty();
    }
    String lead = "The address of this machine has changed. " + self.detail() + " It announces ";
    String advice = "Correct grapevine.network.announce.";
    return publicIpv4().map(ip -> Finding.warning("address", lead + ip + ".", advice));
  }

  /** If all others disagree with this clock, it is the wrong one. */
  private List<Finding> clocks(List<PeerCheckup> answers) {
    List<PeerCheckup> wrong =
        answers.stream().filter(one -> Math.abs(one.ahead()) > CLOCK_TOLERANCE_SECONDS).toList();
    if (wrong.isEmpty()) {
      String message = "The clock agrees with %s.".formatted(peers(answers.size()));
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

  /** Without a list of members, the former identity of a machine cannot be removed. */
  private List<Finding> namesakes() {
    Set<PeerId> on = on();
    on.add(host.peerId());
    Map<Optional<String>, List<PeerId>> byName =
        membership.members().stream()
            .filter(it -> on.contains(it) || membership.needsInvitation(it))
            .collect(groupingBy(names::find));
    List<Finding> found = new ArrayList<>();
    for (List<PeerId> bearers : byName.values()) {
      if (bearers.size() > 1 && names.find(bearers.getFirst()).isPresent()) {
        String advice = "Start one of them with another grapevine.name.";
        for (PeerId off : bearers.stream().filter(not(on::contains)).limit(1).toList()) {
          advice += " If one is a former installation: grapevine remove " + off;
        }
        String name = names.find(bearers.getFirst()).orElseThrow();
        String message = "%s machines have the name %s.".formatted(bearers.size(), name);
        found.add(Finding.warning("machine names", message, advice));
      }
    }
    return found;
  }
}
