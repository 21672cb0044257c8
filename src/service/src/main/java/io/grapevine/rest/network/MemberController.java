package io.grapevine.rest.network;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Version;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.model.InvitationView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Manages the members of a private network. */
@RestController
@RequestMapping(path = "/api/v1/network", produces = MediaType.APPLICATION_JSON_VALUE)
final class MemberController {
  private static final Duration MAX_ABSENCE = Duration.ofMinutes(5);

  private final CoordinationService service;
  private final PeerNames names;
  private final NetworkMembers members;

  MemberController(CoordinationService service, PeerNames names, NetworkMembers members) {
    this.service = service;
    this.names = names;
    this.members = members;
  }

  @PostMapping("/invitations")
  @Requires(AccessLevel.ADMIN)
  @ResponseStatus(HttpStatus.CREATED)
  InvitationView invite(@RequestBody(required = false) @Nullable RightsRequest request)
      throws MembershipException {
    return InvitationView.of(members.invite(rights(request)), service.network().addresses());
  }

  @PutMapping("/members/{peerId}/types")
  @Requires(AccessLevel.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void setTypes(@PathVariable PeerId peerId, @RequestBody TypesRequest request)
      throws MembershipException {
    PeerId peer = member(peerId);
    Rights rights =
        rights(new RightsRequest(request.types(), null, request.member(), request.children()));
    members.setTypes(peer, rights.types(), rights.mayReturnChildren());
  }

  /**
   * Parses the requested rights. Full rights must be requested explicitly, so that they are never
   * granted by accident.
   */
  private static Rights rights(@Nullable RightsRequest request) {
    List<String> types = request == null || request.types() == null ? List.of() : request.types();
    if (request == null || types.isEmpty() != Objects.equals(request.member(), true)) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST,
          "Send either a worker's work types, as in {\"types\":[\"render\"]}, or {\"member\":true}"
              + " for a machine that may read and run every job.");
    }
    try {
      return new Rights(
          types.stream().map(it -> new WorkType(Objects.toString(it, ""))).toList(),
          Objects.toString(request.pool(), ""),
          Objects.equals(request.children(), true));
    } catch (IllegalArgumentException wrong) {
      throw ProblemException.of(ProblemType.INVALID_REQUEST, String.valueOf(wrong.getMessage()));
    }
  }

  private @Nullable List<String> typesOf(PeerId peer) {
    return members
        .rightsOf(peer)
        .filter(it -> !it.isFull())
        .map(it -> it.types().stream().map(WorkType::name).toList())
        .orElse(null);
  }

  private @Nullable String poolOf(PeerId peer) {
    return members.rightsOf(peer).filter(Rights::isPool).map(Rights::pool).orElse(null);
  }

  private boolean mayReturnChildren(PeerId peer) {
    return members.rightsOf(peer).filter(Rights::mayReturnChildren).isPresent();
  }

  @GetMapping("/members")
  @Requires(AccessLevel.READ)
  Members list() {
    PeerId self = names.self();
    Set<PeerId> connected = connected();
    List<PeerId> administrators = members.administrators();
    Map<PeerId, String> versions = versions();
    Instant recently = Instant.now().minus(MAX_ABSENCE);
    return new Members(
        members.members().stream()
            // Hide long-disconnected peers that joined without an invitation. Otherwise every
            // replaced pod would stay listed forever.
            .filter(
                peer ->
                    members.needsInvitation(peer)
                        || peer.equals(self)
                        || connected.contains(peer)
                        || names.lastSeen(peer).filter(recently::isBefore).isPresent())
            .map(
                peer ->
                    new MemberView(
                        peer.toString(),
                        names.find(peer).orElse(null),
                        peer.equals(self),
                        administrators.contains(peer),
                        members.inviterOf(peer).map(PeerId::toString).orElse(null),
                        connected.contains(peer),
                        names.lastSeen(peer).orElse(null),
                        versions.get(peer),
                        typesOf(peer),
                        mayReturnChildren(peer),
                        poolOf(peer)))
            .sorted(
                Comparator.comparing(MemberView::self)
                    .thenComparing(MemberView::connected)
                    .reversed()
                    .thenComparing(MemberView::name, Comparator.nullsLast(String::compareTo))
                    .thenComparing(MemberView::peerId))
            .toList(),
        members.pools().stream().flatMap(it -> pool(it).stream()).toList(),
        removed(),
        members.isPrivate());
  }

  /**
   * The version of each peer. The agent string from the libp2p Identify protocol takes precedence,
   * since it is readable even if the peer's announcements are incompatible.
   */
  private Map<PeerId, String> versions() {
    Map<PeerId, String> versions = new HashMap<>();
    for (KnownPeer known : service.workers()) {
      versions.put(known.announcement().peer(), known.announcement().version());
    }
    for (NetworkSnapshot.Connection connection : service.network().connections()) {
      Version.ofAgent(connection.agent()).ifPresent(one -> versions.put(connection.peerId(), one));
    }
    versions.values().removeIf(version -> !Version.isValid(version));
    versions.put(names.self(), Version.CURRENT);
    return versions;
  }

  /** Returns the view of a pool, or empty if the pool was removed concurrently. */
  private Optional<PoolView> pool(PeerId id) {
    String name = poolOf(id);
    List<String> types = typesOf(id);
    return name == null || types == null
        ? Optional.empty()
        : members
            .inviterOf(id)
            .map(
                by ->
                    new PoolView(id.toString(), name, types, mayReturnChildren(id), by.toString()));
  }

  private List<RemovedView> removed() {
    Set<PeerId> present = members.members();
    return members.removalCounts().keySet().stream()
        .filter(peer -> !present.contains(peer))
        .map(peer -> new RemovedView(peer.toString(), names.find(peer).orElse(null)))
        .toList();
  }

  @DeleteMapping("/members/{peerId}")
  @Requires(AccessLevel.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void remove(@PathVariable PeerId peerId) throws MembershipException {
    PeerId peer = member(peerId);
    if (peer.equals(names.self())) {
      throw ProblemException.of(
          ProblemType.MEMBERS_FIXED,
          "A peer cannot remove itself. Send the request to another administrator.");
    }
    members.remove(peer);
  }

  @PutMapping("/administrators/{peerId}")
  @Requires(AccessLevel.ADMIN)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void appoint(@PathVariable PeerId peerId) throws MembershipException {
    members.appoint(member(peerId));
  }

  private PeerId member(PeerId peer) {
    if (!members.members().contains(peer) && !members.pools().contains(peer)) {
      throw ProblemException.of(
          ProblemType.NOT_FOUND,
          "This peer does not know the member " + peer + ". Use an id from the list of members.");
    }
    return peer;
  }

  private Set<PeerId> connected() {
    return service.network().connections().stream()
        .map(NetworkSnapshot.Connection::peerId)
        .collect(Collectors.toSet());
  }

  record RightsRequest(
      @Nullable List<String> types,
      @Nullable String pool,
      @Nullable Boolean member,
      @Nullable Boolean children) {}

  record TypesRequest(
      @Nullable List<String> types, @Nullable Boolean member, @Nullable Boolean children) {}

  record PoolView(
      String peerId, String name, List<String> types, boolean children, String invitedBy) {}

  record Members(
      List<MemberView> items,
      List<PoolView> pools,
      List<RemovedView> removed,
      boolean privateNetwork) {}

  record RemovedView(String peerId, @Nullable String name) {}

  record MemberView(
      String peerId,
      @Nullable String name,
      boolean self,
      boolean administrator,
      @Nullable String invitedBy,
      boolean connected,
      @Nullable Instant lastSeen,
      @Nullable String version,
      @Nullable List<String> types,
      boolean children,
      @Nullable String pool) {}
}
