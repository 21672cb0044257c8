package io.grapevine.network.membership;

import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.ledger.Payee;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.limits.BoundedMap;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import io.grapevine.network.wire.MemberVerdict;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A network whose members are defined by a {@link MemberList}. The network key only stops outsiders
 * from completing the handshake. This class persists the list and keeps it in sync with the other
 * members.
 *
 * <p>That list is a grow-only set of statements that administrators have signed, such as "admit
 * Bert" or "remove Carl". Two lists merge by union, as in a CRDT, so changes need no quorum and no
 * machine has to be online. {@link MemberList} has the rules; this class adds the file, the clock
 * for invitations, and the network.
 *
 * <p>Suppose that Anna invites Bert while Dora is offline. Bert dials Anna and proves that he has
 * the invitation. Anna signs his admission ({@link #redeem}), writes her file, and sends the list
 * to all connected members ({@link ListExchange}). Later Anna is offline and Dora is back. Bert
 * dials Dora, who has never heard of him, and presents Anna's statement in the {@link
 * MemberGreeting}. Dora merges it ({@link #learn}) and admits him. A removal spreads in the same
 * way, and each host then closes its connections to the removed peer.
 *
 * <p>A local change takes effect only once it is on disk. A change received from another peer takes
 * effect even if the disk is full, so that a removal cannot fail for lack of space. Thread-safe:
 * readers see an immutable {@link NetworkState}, and writers hold the lock.
 */
abstract sealed class ListedMembership implements Membership
    permits MachineMembership, DelegateMembership {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
  private static final SecureRandom RANDOM = new SecureRandom();

  private static final int MAX_DELEGATES = 1_000;

  /** The key that signs this peer's statements, which for a delegate is the founder's. */
  final KeyPair identity;

  final LocalHosts hosts = new LocalHosts();

  /** The known delegates of the founder, each with the statement that proves it. */
  final Map<PeerId, Statement> delegates =
      Collections.synchronizedMap(new BoundedMap<>(MAX_DELEGATES));

  private final PoolMachines poolMachines = new PoolMachines();

  /** This peer's id in the member list. */
  private final PeerId ownEntry;

  private final Invitations invitations;
  private final MembershipStore file;
  private final InstantSource clock;

  /** One exchange for each host in this process. */
  private final List<ListExchange> exchanges = new CopyOnWriteArrayList<>();

  /** Written under the lock of this object. */
  private volatile NetworkState state;

  private volatile List<Multiaddr> outsideAddresses = List.of();
  private boolean loggedForeign;

  ListedMembership(
      KeyPair identity, NetworkState state, MembershipStore file, InstantSource clock) {
    this.identity = identity;
    this.state = state;
    this.file = file;
    this.clock = clock;
    this.invitations = new Invitations(this, identity, clock);
    this.ownEntry = state.entryOf(identity.peerId());
  }

  boolean hasDelegates(PeerId peer) {
    return state.list().hasDelegates(peer);
  }

  /**
   * Returns the delegation statements of the peers in this process, and of connected peers too if
   * {@code withConnected} is set.
   */
  List<Statement> delegations(boolean withConnected) {
    return hosts.present(withConnected).map(delegates::get).filter(Objects::nonNull).toList();
  }

  static Digest random() {
    byte[] bytes = new byte[Digest.SIZE_BYTES];
    RANDOM.nextBytes(bytes);
    return Digest.ofDigest(bytes);
  }

  @Override
  public void useNames(PeerNames known) {
    if (hosts.useNames(known)) {
      warnIfRemoved();
    }
  }

  @Override
  public void useOutsideAddresses(List<Multiaddr> addresses) {
    outsideAddresses = addresses.stream().map(Multiaddr::withoutPeer).toList();
  }

  @Override
  public void serve(Host host, PeerNames known) {
    ListExchange exchange = new ListExchange(host, this);
    exchanges.add(exchange);
    hosts.add(host);
    useNames(known);
    host.addListener(
        new PeerListener() {
          @Override
          public void peerIdentified(PeerId peer, Set<String> protocols) {
            if (!hosts.contains(peer)) {
              exchange.send(peer);
            }
            if (delegates.containsKey(peer)) {
              host.connectedPeers().forEach(exchange::send);
            }
          }

          @Override
          public void peerDisconnected(PeerId peer) {
            poolMachines
                .poolOf(peer)
                .ifPresent(pool -> poolMachines.seen(peer, pool, clock.instant()));
          }
        });
    exchange.register();
  }

  NetworkState state() {
    return state;
  }

  @Override
  public List<PreSharedKey> keys() {
    return state.keys();
  }

  @Override
  public Optional<Greeting> greeting() {
    return Optional.of(new MemberGreeting(this, identity.peerId()));
  }

  @Override
  public boolean isMember(PeerId peer) {
    // Any holder of a pool's invitation can derive the pool's key, but must not connect as the pool
    // itself.
    return hosts.contains(peer) || (rightsOf(peer).isPresent() && !pools().contains(peer));
  }

  @Override
  public Optional<Rights> rightsOf(PeerId peer) {
    MemberList list = state.list();
    return delegates.containsKey(peer)
        ? Optional.of(Rights.FULL)
        : list.rightsOf(peer).or(() -> list.rightsOf(entryOf(peer)));
  }

  @Override
  public Payee payeeOf(PeerId worker) {
    if (delegates.containsKey(worker)) {
      return Payee.DEPLOYMENT;
    }
    MemberList list = state.list();
    PeerId entry = list.rightsOf(worker).isPresent() ? worker : entryOf(worker);
    return entry.equals(worker)
        ? Payee.machine(worker)
        : list.nameOfPool(entry).map(Payee::pool).orElseGet(() -> Payee.machine(worker));
  }

  /**
   * Returns the id under which a peer is listed: its pool's id if it has one, otherwise its own.
   */
  PeerId entryOf(PeerId peer) {
    return peer.equals(identity.peerId()) || hosts.contains(peer)
        ? ownEntry
        : poolMachines.poolOf(peer).orElse(peer);
  }

  @Override
  public Set<PeerId> pools() {
    return state.list().pools();
  }

  private void forgetAbsent() {
    for (PeerId gone : poolMachines.forgetAbsent(hosts::isConnected, clock.instant())) {
      hosts.names().ifPresent(known -> known.departed(gone));
    }
  }

  @Override
  public boolean isRemoved() {
    return state.list().isRemoved(ownEntry);
  }

  @Override
  public Set<PeerId> members() {
    Set<PeerId> members = new LinkedHashSet<>(state.list().members());
    forgetAbsent();
    Stream.concat(Stream.of(identity.peerId()), poolMachines.all().stream())
        .filter(it -> pools().contains(entryOf(it)))
        .forEach(members::add);
    members.removeIf(this::hasDelegates);
    knownDelegates().forEach(members::add);
    return members;
  }

  Stream<PeerId> knownDelegates() {
    return hosts.known(identity.peerId()).stream().filter(delegates::containsKey);
  }

  @Override
  public boolean needsInvitation(PeerId peer) {
    return !delegates.containsKey(peer);
  }

  @Override
  public List<PeerId> administrators() {
    return Stream.concat(state.list().administrators().stream(), knownDelegates()).toList();
  }

  @Override
  public Optional<PeerId> inviterOf(PeerId member) {
    return state.list().inviterOf(member);
  }

  @Override
  public Map<PeerId, Integer> removalCounts() {
    return state.list().removalCounts();
  }

  @Override
  public synchronized Invitation invite(Rights rights) throws MembershipException {
    MemberList list = latestList();
    requireAmong(list.administrators(), "Only an administrator can invite.");
    List<Multiaddr> addresses =
        outsideAddresses.isEmpty() ? defaultOutsideAddresses() : outsideAddresses;
    return new Invitation(
        keys().getFirst(), identity.peerId(), addresses, invitations.ticket(list, rights));
  }

  /** The addresses to put in an invitation if the operator has not configured any. */
  List<Multiaddr> defaultOutsideAddresses() throws MembershipException {
    return hosts.addresses();
  }

  /** See {@link Invitations#redeem}. */
  synchronized MemberVerdict redeem(PeerId peer, Digest proof) {
    return invitations.redeem(latestList(), peer, proof);
  }

  MemberList latestList() {
    refresh();
    return state.list();
  }

  @Override
  public synchronized void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException {
    MemberList list = latestList();
    requireAmong(list.administrators(), "Only an administrator can change a member's work types.");

    requireOwnEntry(peer, list);
    Rights before = list.rightsOf(peer).orElse(null);
    if (before == null
        || list.administrators().contains(peer)
        || (before.isPool() && types.isEmpty())) {
      throw new MembershipException(
          "You cannot restrict an administrator's work types, give a pool full rights, or change a"
              + " machine that is not a member.");
    }
    Rights after = new Rights(types, before.pool(), mayReturnChildren);
    commit(
        state.withList(after.equals(before) ? list : list.admit(identity, peer, after, random())));
  }

  private void requireOwnEntry(PeerId peer, MemberList list) throws MembershipException {
    if (delegates.containsKey(peer)) {
      throw new MembershipException(
          "That machine is one of the deployment's own peers, so it cannot be changed or removed."
              + " Stop it instead.");
    }
    if (list.rightsOf(peer).isEmpty() && !entryOf(peer).equals(peer)) {
      throw new MembershipException(
          "That machine belongs to a pool, and could rejoin under another id. Stop it, or change or"
              + " remove the whole pool.");
    }
  }

  @Override
  public synchronized void remove(PeerId peer) throws MembershipException {
    MemberList list = latestList();
    List<PeerId> administrators = list.administrators();
    int rank = administrators.indexOf(peer);
    if (rank == 0) {
      throw new MembershipException(
          "The first machine cannot be removed. If it was stolen, create a new network.");
    }
    if (rank > 0) {
      requireAmong(
          administrators.subList(0, rank),
          "An administrator can only be removed by one that was appointed earlier.");
    }
    requireAmong(administrators, "Only an administrator can remove a machine.");
    requireOwnEntry(peer, list);
    if (list.isRemoved(peer)) {
      return;
    }
    // Revoke all open invitations, because the removed machine may hold one.
    commit(state.withList(list.remove(identity, peer, random())).withInvitations(Map.of()));
  }

  void requireAmong(List<PeerId> allowed, String rule) throws MembershipException {
    if (!allowed.contains(identity.peerId())) {
      String machines = allowed.stream().map(this::label).collect(Collectors.joining(" or "));
      throw new MembershipException("%s Run the command on %s.".formatted(rule, machines));
    }
  }

  /**
   * Merges the statements received from a peer, unless they belong to a different list.
   *
   * @throws MalformedException if a signature is forged
   */
  synchronized void learn(PeerId sender, List<Statement> statements) throws MalformedException {
    MemberList list = state.list();
    if (statements.isEmpty()) {
      return;
    }
    if (list.isForeign(statements)) {
      LOG.atLevel(loggedForeign ? Level.DEBUG : Level.WARN)
          .log(
              "{} has this network's key but a different member list. Run grapevine invite on an"
                  + " administrator of the list that you want to keep, and serve --join on the"
                  + " other machines.",
              label(sender));
      loggedForeign = true;
      return;
    }
    learnDelegates(list, statements);
    if (list.with(statements) != list) {
      merge(statements);
    }
    // Accept a pool proof only if it is about the sender, since any machine in the pool could sign
    // proofs for other peers.
    state
        .list()
        .poolOf(sender, statements)
        .ifPresent(pool -> poolMachines.seen(sender, pool, clock.instant()));
    forgetAbsent();
  }

  /** Adds statements received from another peer that are not yet in the list. */
  void merge(List<Statement> statements) throws MalformedException {
    MemberList stored = latestList();
    MemberList merged = stored.with(statements);
    if (merged != stored) {
      commitOrApply(state.withList(merged));
    }
  }

  /**
   * Records the delegates listed in the statements, verifying only unknown statements. Connected
   * delegates are moved to the end of the bounded map, so that former delegates cannot evict them.
   */
  private void learnDelegates(MemberList list, List<Statement> statements)
      throws MalformedException {
    Set<Statement> unknown = new HashSet<>(statements);
    delegates.values().forEach(unknown::remove);
    Map<PeerId, Statement> updates = new LinkedHashMap<>();
    for (Statement statement : unknown) {
      list.delegateIn(statement).ifPresent(peer -> updates.put(peer, statement));
    }
    List<PeerId> present = hosts.present(true).toList();
    synchronized (delegates) {
      present.forEach(peer -> updates.computeIfAbsent(peer, delegates::remove));
      delegates.putAll(updates);
    }
  }

  /** Applies a change even if it cannot be persisted, since other members already act on it. */
  void commitOrApply(NetworkState next) {
    try {
      commit(next);
    } catch (MembershipException unwritable) {
      LOG.error("{}", unwritable.getMessage());
      apply(next);
    }
  }

  void commit(NetworkState next) throws MembershipException {
    try {
      file.write(MembershipFile.format(next));
    } catch (IOException unwritable) {
      throw new MembershipException(
          "The member list cannot be written to %s: %s. Check it, and try again."
              .formatted(file, unwritable));
    }
    apply(next);
  }

  void apply(NetworkState next) {
    MemberList before = state.list();
    MemberList after = next.list();
    state = next;
    if (after != before) {
      log(before, after);
      exchanges.forEach(exchange -> exchange.host().connectedPeers().forEach(exchange::send));
    }
  }

  private void log(MemberList before, MemberList after) {
    after.members().stream()
        .filter(peer -> !before.members().contains(peer))
        .forEach(peer -> LOG.info("{} is a member of this network", label(peer)));
    after.administrators().stream()
        .filter(peer -> !before.administrators().contains(peer))
        .forEach(peer -> LOG.info("{} is an administrator of this network", label(peer)));
    before.members().stream()
        .filter(peer -> !after.members().contains(peer) && !hosts.contains(peer))
        .forEach(peer -> LOG.info("{} was removed from this network", label(peer)));
    if (!before.isRemoved(ownEntry)) {
      warnIfRemoved();
    }
  }

  private void warnIfRemoved() {
    if (isRemoved()) {
      LOG.warn(
          "This machine was removed from its network. To rejoin, run grapevine invite on an"
              + " administrator, and serve --join here.");
    }
  }

  private String label(PeerId peer) {
    if (hasDelegates(peer)) {
      return "one of the deployment's own peers";
    }
    return hosts.names().map(known -> known.label(peer)).orElseGet(peer::toString);
  }
}
