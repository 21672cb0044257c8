package io.grapevine.network.membership;

import io.grapevine.coordination.PeerNames;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.host.Host;
import io.grapevine.libp2p.host.PeerListener;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.libp2p.pnet.Greeting;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.libp2p.pnet.PrivateNetwork;
import io.grapevine.limits.BoundedMap;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.MemberList;
import io.grapevine.membership.MembershipException;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.membership.Statement;
import io.grapevine.network.membership.NetworkState.OpenInvitation;
import io.grapevine.network.wire.MemberVerdict;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Decides which peers belong to the private network of this process, and keeps that knowledge on
 * disk and in step with the other members. A network is of one of two kinds. With a key from a file
 * ({@code swarm.key}), every peer that has the key is a member. Otherwise the key only keeps
 * strangers from the handshake, and a {@link MemberList} says who is a member.
 *
 * <p>That list is a grow-only set of statements that administrators have signed, such as "admit
 * Bert" or "remove Carl". Two lists merge by union, as in a CRDT, so changes need no quorum and no
 * machine has to be online. {@link MemberList} has the rules; this class adds the file, the clock
 * for invitations, and the network.
 *
 * <p>Suppose that Anna invites Bert while Dora is off. Bert dials Anna and shows the secret of his
 * invitation. Anna signs his admission ({@link #redeem}), writes her file, and sends the list to
 * all connected members ({@link ListExchange}). Later Anna is off and Dora is back. Bert dials
 * Dora, who has never heard of him, and shows Anna's statement in the {@link MemberGreeting}. Dora
 * merges it ({@link #learn}) and admits him. A removal spreads in the same way, and each host then
 * closes its connections to the removed peer.
 *
 * <p>The instances of an application keep one list in their database, and all sign with the
 * founder's key. Each shows the others a statement that makes it a delegate of that founder. So do
 * the peers of a cluster, which derive that key from a {@link ClusterSecret}.
 *
 * <p>A change that this peer makes takes effect only once it is on disk. A change that it learns
 * takes effect even if the disk is full, so that a removal cannot fail for lack of space. Safe for
 * use by many threads: readers see an immutable {@link NetworkState}, and writers hold the lock.
 */
public final class Membership implements PrivateNetwork, NetworkMembers {
  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Duration INVITATION_LIFE = Duration.ofDays(1);

  /** Most open invitations. A further one invalidates the oldest. */
  static final int MAX_INVITATIONS = 100;

  private static final int MAX_DELEGATES = 1_000;

  /** The key that signs this peer's statements, which for a delegate is the founder's. */
  private final KeyPair identity;

  /** Whether this peer has the secret of a cluster. */
  private final boolean hasSecret;

  private final Map<PeerId, Statement> delegates =
      Collections.synchronizedMap(new BoundedMap<>(MAX_DELEGATES));

  private final PoolMachines poolMachines = new PoolMachines();

  /** The id under which this peer is on the list. */
  private final PeerId ownEntry;

  /** The state that {@link #refresh} has read last. */
  private byte[] refreshed = new byte[0];

  private final @Nullable MembershipStore file;
  private final InstantSource clock;

  /** One for each peer of this process. */
  private final List<ListExchange> exchanges = new CopyOnWriteArrayList<>();

  /** The members whose addresses a thread is about to store. */
  private final Set<PeerId> unremembered = ConcurrentHashMap.newKeySet();

  /** Written under the lock of this object. */
  private volatile NetworkState state;

  private volatile @Nullable PeerNames names;
  private volatile List<Multiaddr> outsideAddresses = List.of();
  private boolean loggedForeign;

  private Membership(
      KeyPair identity,
      NetworkState state,
      @Nullable MembershipStore file,
      boolean hasSecret,
      InstantSource clock) {
    this.hasSecret = hasSecret;
    this.identity = identity;
    this.state = state;
    this.file = file;
    this.clock = clock;
    this.ownEntry = state.entryOf(identity.peerId());
  }

  /**
   * A network without a list of members.
   *
   * @param keys that the operator distributes, each of which admits a peer; empty if all may
   *     connect
   */
  public static Membership unlisted(KeyPair identity, List<PreSharedKey> keys) {
    NetworkState state = NetworkState.of(List.copyOf(keys));
    return new Membership(identity, state, null, false, InstantSource.system());
  }

  /**
   * The network in a peer's own file.
   *
   * @param clock decides when invitations end
   * @throws IOException if the file cannot be read; the message says what to do
   */
  public static Membership load(KeyPair identity, MembershipFile file, InstantSource clock)
      throws IOException {
    return new Membership(identity, file.load(), file, false, clock);
  }

  /** Writes the file of a new network whose first administrator is this peer. */
  public static void found(KeyPair identity, MembershipFile file) throws IOException {
    file.create(PreSharedKey.generate(RANDOM), MemberList.found(identity, random()));
  }

  /** The first state of an application's network, for its store. */
  public static byte[] foundForDelegates(KeyPair founder) {
    return MembershipFile.format(
        NetworkState.of(List.of(PreSharedKey.generate(RANDOM)))
            .withList(MemberList.foundForDelegates(founder, random())));
  }

  /** The network of an application, as one of its instances sees it. */
  public static Membership ofApplication(
      KeyPair founder, MembershipStore store, InstantSource clock) throws IOException {
    return new Membership(founder, MembershipFile.parse(store.read()), store, false, clock);
  }

  /** The network of a cluster, as one of its own peers sees it. */
  public static Membership ofCluster(
      ClusterSecret secret, MembershipStore store, InstantSource clock) throws IOException {
    return new Membership(secret.founder(), MembershipFile.parse(store.read()), store, true, clock);
  }

  /** Whether this peer is an instance of an application, where only the store says who belongs. */
  public boolean isInstance() {
    return isDelegate() && !hasSecret;
  }

  private boolean isDelegate() {
    return hasDelegates(identity.peerId());
  }

  private boolean hasDelegates(PeerId peer) {
    MemberList list = state.list();
    return list != null && list.hasDelegates(peer);
  }

  /**
   * Reads what the other delegates on this store have changed. It does nothing unless this peer is
   * one.
   */
  public synchronized void refresh() {
    MemberList list = state.list();
    if (file == null || list == null || !isDelegate()) {
      return;
    }
    try {
      byte[] stored = file.read();
      if (!Arrays.equals(stored, refreshed)) {
        NetworkState next = MembershipFile.parse(stored);
        apply(next.withList(list.with(Objects.requireNonNull(next.list()).statements())));
        refreshed = stored;
      }
    } catch (IOException unreadable) {
      LOG.debug("The members stay as they are until the store can be read", unreadable);
    }
  }

  /**
   * The statements of those delegates that run in this process, and if asked, of the connected
   * ones.
   */
  List<Statement> delegations(boolean withConnected) {
    return present(withConnected).map(delegates::get).filter(Objects::nonNull).toList();
  }

  private Stream<PeerId> present(boolean withConnected) {
    return exchanges.stream()
        .map(ListExchange::host)
        .flatMap(
            host ->
                Stream.concat(
                    Stream.of(host.peerId()),
                    host.connectedPeers().stream().filter(_ -> withConnected)));
  }

  /**
   * The addresses of the application or cluster that has invited this peer. They have no peer id,
   * since any instance may answer.
   */
  private List<Multiaddr> delegateAddresses() {
    return state.inviter().stream()
        .filter(address -> PeerId.at(address).filter(this::hasDelegates).isPresent())
        .map(Multiaddr::withoutPeer)
        .toList();
  }

  /**
   * The addresses that this peer dials however many connections it has. Other workers are of no use
   * to a worker.
   */
  public List<Multiaddr> bootstrapAddresses() {
    boolean isWorker = rightsOf(identity.peerId()).filter(it -> !it.isFull()).isPresent();
    return isWorker && delegateAddresses().isEmpty() ? state.inviter() : delegateAddresses();
  }

  private static Digest random() {
    byte[] bytes = new byte[Digest.SIZE_BYTES];
    RANDOM.nextBytes(bytes);
    return Digest.ofDigest(bytes);
  }

  /** Takes the names of peers from the first directory that it is given. */
  public void useNames(PeerNames known) {
    if (names == null) {
      names = known;
      warnIfRemoved();
    }
  }

  /** Puts these addresses into invitations in place of the host's own, unless there are none. */
  public void useOutsideAddresses(List<Multiaddr> addresses) {
    outsideAddresses = addresses.stream().map(Multiaddr::withoutPeer).toList();
  }

  /** Exchanges the list with the peers of a host that uses this network. */
  public void serve(Host host, PeerNames known) {
    ListExchange exchange = new ListExchange(host, this);
    exchanges.add(exchange);
    if (isDelegate()) {
      delegates.put(
          host.peerId(), Objects.requireNonNull(state.list()).delegate(identity, host.peerId()));
    }
    useNames(known);
    host.addListener(
        new PeerListener() {
          @Override
          public void peerIdentified(PeerId peer, Set<String> protocols) {
            if (file != null && !isOwn(peer)) {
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

          @Override
          public void peerLocated(PeerId peer) {
            if (file != null
                && poolMachines.poolOf(peer).isEmpty()
                && !isOwn(peer)
                && !isDelegate()
                && delegateAddresses().isEmpty()
                && unremembered.add(peer)) {
              // Writes a file, which a listener may not wait for.
              Thread.ofVirtual().name("grapevine-addresses").start(() -> remember(host, peer));
            }
          }
        });
    if (state.isListed()) {
      exchange.register();
      host.register(LeaveProtocol.binding(this));
    }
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
    return state.isListed()
        ? Optional.of(new MemberGreeting(this, identity.peerId()))
        : Optional.empty();
  }

  @Override
  public boolean admits(PeerId peer, PreSharedKey key) {
    return isMember(peer);
  }

  @Override
  public boolean isMember(PeerId peer) {
    // Whoever has the secret of a pool also has its key, but must not act as the pool itself.
    return isOwn(peer) || (rightsOf(peer).isPresent() && !pools().contains(peer));
  }

  @Override
  public Optional<Rights> rightsOf(PeerId peer) {
    MemberList list = state.list();
    return list == null || delegates.containsKey(peer)
        ? Optional.of(Rights.FULL)
        : list.rightsOf(peer).or(() -> list.rightsOf(entryOf(peer)));
  }

  /** The id under which a peer is on the list, which is that of its pool if it has one. */
  PeerId entryOf(PeerId peer) {
    return peer.equals(identity.peerId()) || isOwn(peer)
        ? ownEntry
        : poolMachines.poolOf(peer).orElse(peer);
  }

  @Override
  public Set<PeerId> pools() {
    MemberList list = state.list();
    return list == null ? Set.of() : list.pools();
  }

  private void forgetAbsent() {
    for (PeerId gone :
        poolMachines.forgetAbsent(
            peer -> exchanges.stream().anyMatch(it -> it.host().isConnected(peer)),
            clock.instant())) {
      Optional.ofNullable(names).ifPresent(known -> known.departed(gone));
    }
  }

  private boolean isOwn(PeerId peer) {
    return exchanges.stream().anyMatch(exchange -> exchange.host().peerId().equals(peer));
  }

  /** The addresses at which members were last known, the latest first, each with its peer id. */
  public List<Multiaddr> addresses() {
    return Stream.concat(state.inviter().stream(), state.addresses().stream())
        .distinct()
        .filter(
            address ->
                PeerId.at(address)
                    .filter(peer -> isMember(peer) && !hasDelegates(peer))
                    .isPresent())
        .toList();
  }

  /** Whether this peer knows that an administrator removed it. */
  public boolean isRemoved() {
    MemberList list = state.list();
    return list != null && list.isRemoved(ownEntry);
  }

  @Override
  public boolean isPrivate() {
    return !keys().isEmpty();
  }

  @Override
  public Set<PeerId> members() {
    MemberList list = state.list();
    if (list == null) {
      return known();
    }
    Set<PeerId> members = new LinkedHashSet<>(list.members());
    forgetAbsent();
    Stream.concat(Stream.of(identity.peerId()), poolMachines.all().stream())
        .filter(it -> pools().contains(entryOf(it)))
        .forEach(members::add);
    members.removeIf(this::hasDelegates);
    knownDelegates().forEach(members::add);
    return members;
  }

  /** An application does not show its own instances as members. */
  private Stream<PeerId> knownDelegates() {
    return isInstance() ? Stream.empty() : known().stream().filter(delegates::containsKey);
  }

  @Override
  public boolean needsInvitation(PeerId peer) {
    return state.isListed() && !delegates.containsKey(peer);
  }

  /** The peers that were heard or are connected, the latest ones last. */
  private SequencedSet<PeerId> known() {
    PeerNames heard = names;
    SequencedSet<PeerId> known = new LinkedHashSet<>(heard == null ? List.of() : heard.peers());
    exchanges.forEach(exchange -> exchange.host().connectedPeers().forEach(known::addLast));
    known.addLast(identity.peerId());
    return known;
  }

  @Override
  public List<PeerId> administrators() {
    MemberList list = state.list();
    return list == null
        ? List.of()
        : Stream.concat(list.administrators().stream(), knownDelegates()).toList();
  }

  @Override
  public Optional<PeerId> inviterOf(PeerId member) {
    return Optional.ofNullable(state.list()).flatMap(list -> list.inviterOf(member));
  }

  @Override
  public Map<PeerId, Integer> removalCounts() {
    MemberList list = state.list();
    return list == null ? Map.of() : list.removalCounts();
  }

  @Override
  public synchronized Invitation invite(Rights rights) throws MembershipException {
    MemberList list = list();
    requireAmong(list.administrators(), "Only an administrator can invite.");
    requireTypesInApplication(rights.types());
    if (hasSecret && outsideAddresses.isEmpty()) {
      throw new MembershipException(
          "This cluster does not know at which address other machines reach it. Set"
              + " joinService.enabled and joinService.host with Helm, GRAPEVINE_JOIN_HOST with"
              + " Compose, or else grapevine.network.outside-addresses.");
    }
    return new Invitation(
        keys().getFirst(),
        identity.peerId(),
        outsideAddresses.isEmpty() ? own() : outsideAddresses,
        rights.isPool() ? poolTicket(list, rights) : machineTicket(list, rights));
  }

  /**
   * Admits a pool unless it exists. Its secret is derived from this administrator's key and the
   * nonce of its first admission, so the invitation can be made again with new addresses.
   */
  private Invitation.Ticket poolTicket(MemberList list, Rights rights) throws MembershipException {
    Function<Digest, Invitation.Ticket> derive =
        nonce ->
            new Invitation.Ticket(
                list.id(), Digest.hmac(identity.encodedPrivateKey(), nonce.toBytes()), true);
    if (pools().stream()
        .noneMatch(it -> list.rightsOf(it).orElseThrow().pool().equals(rights.pool()))) {
      Digest nonce = random();
      Invitation.Ticket ticket = derive.apply(nonce);
      commit(state.withList(list.admit(identity, ticket.poolKey().peerId(), rights, nonce)));
      return ticket;
    }
    return list.usedInvitations()
        .map(derive)
        .filter(it -> list.rightsOf(it.poolKey().peerId()).equals(Optional.of(rights)))
        .findFirst()
        .orElseThrow(
            () ->
                new MembershipException(
                    "The pool %s exists. To see its invitation again, name its current rights on the machine that made it. To change them, use grapevine allow."
                        .formatted(rights.pool())));
  }

  /** Makes the secret of an invitation, and stores its digest. */
  private Invitation.Ticket machineTicket(MemberList list, Rights rights)
      throws MembershipException {
    Digest secret = random();
    Invitation.Ticket ticket = new Invitation.Ticket(list.id(), secret, false);
    // Fails here, and not at the new machine, if the list has no room.
    var _ = list.admit(identity, ticket.poolKey().peerId(), rights, random());
    Map<Digest, OpenInvitation> open = new HashMap<>();
    state.invitations().entrySet().stream()
        .sorted(
            Map.Entry.comparingByValue(Comparator.comparing(OpenInvitation::expiresAt).reversed()))
        .limit(MAX_INVITATIONS - 1)
        .forEach(invitation -> open.put(invitation.getKey(), invitation.getValue()));
    open.put(
        Digest.of(secret.toBytes()),
        new OpenInvitation(clock.instant().plus(INVITATION_LIFE), rights));
    commit(state.withInvitations(open));
    return ticket;
  }

  private void requireTypesInApplication(List<WorkType> types) throws MembershipException {
    if (isInstance() && types.isEmpty()) {
      throw new MembershipException(
          "Only the instances of an application are its full members. Name the types of the"
              + " worker.");
    }
  }

  @Override
  public synchronized void setTypes(PeerId peer, List<WorkType> types, boolean mayReturnChildren)
      throws MembershipException {
    MemberList list = list();
    requireAmong(list.administrators(), "Only an administrator can change types.");
    requireTypesInApplication(types);
    requireOwnEntry(peer, list);
    Rights before = list.rightsOf(peer).orElse(null);
    if (before == null
        || list.administrators().contains(peer)
        || (before.isPool() && types.isEmpty())) {
      throw new MembershipException(
          "An administrator always has all rights, and a pool always has types.");
    }
    Rights after = new Rights(types, before.pool(), mayReturnChildren);
    commit(
        state.withList(after.equals(before) ? list : list.admit(identity, peer, after, random())));
  }

  private void requireOwnEntry(PeerId peer, MemberList list) throws MembershipException {
    if (delegates.containsKey(peer)) {
      throw new MembershipException(
          "That machine belongs to the deployment itself, and needs no invitation. Stop it"
              + " instead.");
    }
    if (list.rightsOf(peer).isEmpty() && !entryOf(peer).equals(peer)) {
      throw new MembershipException(
          "That machine belongs to a pool, and could come back under another id. Stop it, or change"
              + " or remove the whole pool.");
    }
  }

  /**
   * Shows that a peer has an invitation. It is of no use to any other peer, so a newcomer may send
   * it before it knows who has answered.
   *
   * @param invitation the digest of the secret
   */
  static Digest proof(Digest invitation, PeerId newcomer) {
    return Digest.hmac(invitation.toBytes(), newcomer.toBytes());
  }

  private List<Multiaddr> own() {
    return MemberAddresses.reachable(exchanges.getFirst().host().addresses());
  }

  /** The addresses that this peer had when it last met a member, if it has lost all of them. */
  public List<Multiaddr> formerAddresses() {
    return Collections.disjoint(state.own(), own()) ? state.own() : List.of();
  }

  /**
   * Admits the peer that shows an invitation. The list itself records the use, so an invitation
   * stays used when this peer is restored from a backup and gets the list from the others.
   *
   * @param proof see {@link #proof}
   */
  synchronized MemberVerdict redeem(PeerId peer, Digest proof) {
    refresh();
    MemberList list = state.list();
    if (list == null || !list.administrators().contains(identity.peerId())) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    Digest invitation =
        Stream.concat(state.invitations().keySet().stream(), list.usedInvitations())
            .filter(known -> proof(known, peer).equals(proof))
            .findAny()
            .orElse(null);
    // An admission under a pool's key would replace the pool's, and hold for all its machines.
    if (invitation == null || list.wasPool(peer)) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    List<PeerId> users = list.admittedWith(invitation);
    if (!users.isEmpty()) {
      return users.contains(peer) && list.members().contains(peer)
          ? MemberVerdict.MEMBER_VERDICT_ADMITTED
          : MemberVerdict.MEMBER_VERDICT_INVITATION_USED;
    }
    OpenInvitation open = state.invitations().get(invitation);
    if (open == null || !clock.instant().isBefore(open.expiresAt())) {
      return MemberVerdict.MEMBER_VERDICT_INVITATION_EXPIRED;
    }
    try {
      commit(state.withList(list.admit(identity, peer, open.rights(), invitation)));
      return MemberVerdict.MEMBER_VERDICT_ADMITTED;
    } catch (MembershipException failed) {
      LOG.error("The invited peer {} cannot join. {}", peer, failed.getMessage());
      return MemberVerdict.MEMBER_VERDICT_FAILED;
    }
  }

  @Override
  public synchronized void appoint(PeerId peer) throws MembershipException {
    MemberList list = list();
    if (isDelegate()) {
      throw new MembershipException(
          "Only the own peers of an application or a cluster are its administrators.");
    }
    requireAmong(list.administrators().subList(0, 1), "Only the first machine can appoint.");
    if (rightsOf(peer).filter(it -> !it.isFull()).isPresent()) {
      throw new MembershipException(
          "A worker or a pool cannot be an administrator. Appoint a full member.");
    }
    boolean isOne = list.administrators().contains(peer);
    commit(state.withList(isOne ? list : list.appoint(identity, peer, random())));
  }

  @Override
  public synchronized void remove(PeerId peer) throws MembershipException {
    MemberList list = list();
    List<PeerId> administrators = list.administrators();
    int rank = administrators.indexOf(peer);
    if (rank == 0) {
      throw new MembershipException(
          "The first machine cannot be removed. If it was stolen, begin a new network.");
    }
    if (rank > 0) {
      requireAmong(administrators.subList(0, rank), "Only an earlier administrator can do this.");
    }
    requireAmong(administrators, "Only an administrator can remove a machine.");
    requireOwnEntry(peer, list);
    if (list.isRemoved(peer)) {
      // A machine stays connected for a moment, and could fill the list by leaving again and again.
      return;
    }
    // The removed machine may have a further invitation.
    commit(state.withList(list.remove(identity, peer, random())).withInvitations(Map.of()));
  }

  @Override
  public void leave() throws MembershipException {
    if (!state.isListed() || isDelegate()) {
      throw new MembershipException(
          "This peer is on no list of members, so there is none to leave. Stop the peer instead.");
    }
    if (state.poolProof() != null) {
      throw new MembershipException(
          "A machine of a pool need not leave. Stop it, and the others forget it.");
    }
    List<PeerId> senior =
        administrators().stream().takeWhile(peer -> !peer.equals(identity.peerId())).toList();
    if (senior.isEmpty()) {
      throw new MembershipException("The first machine cannot leave its network. Stop it instead.");
    }
    Host host = exchanges.getFirst().host();
    PeerId administrator = senior.stream().filter(host::isConnected).findFirst().orElse(null);
    if (administrator == null) {
      throw new MembershipException(
          "No administrator that can remove this machine is on. Start %s, and leave again."
              .formatted(senior.stream().map(this::label).collect(Collectors.joining(" or "))));
    }
    // The removal itself may end the connection before the confirmation has come.
    if (!LeaveProtocol.request(host, administrator) && !isRemoved()) {
      throw new MembershipException(
          "%s did not confirm the removal. Look at its log, and leave again."
              .formatted(label(administrator)));
    }
  }

  private void requireAmong(List<PeerId> allowed, String rule) throws MembershipException {
    if (!allowed.contains(identity.peerId())) {
      String machines = allowed.stream().map(this::label).collect(Collectors.joining(" or "));
      throw new MembershipException("%s Run the command on %s.".formatted(rule, machines));
    }
  }

  /**
   * The list to change.
   *
   * @throws MembershipException if the network has none
   */
  private MemberList list() throws MembershipException {
    refresh();
    MemberList list = state.list();
    if (list == null) {
      throw new MembershipException(
          isPrivate()
              ? "This network has no list of members, because each peer with the key in"
                  + " grapevine.network.key-file is one. To invite and remove machines, give your"
                  + " peers a grapevine.network.secret-file instead."
              : "This peer has no private network: it is for trials, listens on loopback only, or"
                  + " is open to all. To begin a network, stop it and start it"
                  + " without grapevine.network.listen and grapevine.network.open.");
    }
    return list;
  }

  /**
   * Merges the statements that a peer has shown into the list. Those of another list are ignored.
   *
   * @throws MalformedException if a signature is forged
   */
  synchronized void learn(PeerId sender, List<Statement> statements) throws MalformedException {
    MemberList list = state.list();
    if (statements.isEmpty() || list == null) {
      return;
    }
    if (list.isForeign(statements)) {
      LOG.atLevel(loggedForeign ? Level.DEBUG : Level.WARN)
          .log(
              "{} has the key of this network and another list of members. Run invite on an"
                  + " administrator of the list that is to stay, and serve --join on the other"
                  + " machines.",
              label(sender));
      loggedForeign = true;
      return;
    }
    learnDelegates(list, statements);
    if (list.with(statements) != list) {
      refresh();
      // In an application only the store counts, since a former instance still knows the founder's
      // key.
      MemberList stored = Objects.requireNonNull(state.list());
      MemberList merged = isInstance() ? stored : stored.with(statements);
      if (merged != stored) {
        keep(state.withList(merged));
      }
    }
    // A proof counts only from its subject, since any machine of a pool could sign one for others.
    Objects.requireNonNull(state.list())
        .poolOf(sender, statements)
        .ifPresent(pool -> poolMachines.seen(sender, pool, clock.instant()));
    forgetAbsent();
  }

  /**
   * Checks only the new signatures. Statements of former delegates never displace a connected one.
   */
  private void learnDelegates(MemberList list, List<Statement> statements)
      throws MalformedException {
    Set<Statement> unknown = new HashSet<>(statements);
    delegates.values().forEach(unknown::remove);
    Map<PeerId, Statement> news = new LinkedHashMap<>();
    for (Statement statement : unknown) {
      list.delegateIn(statement).ifPresent(peer -> news.put(peer, statement));
    }
    List<PeerId> present = present(true).toList();
    synchronized (delegates) {
      present.forEach(peer -> news.computeIfAbsent(peer, delegates::remove));
      delegates.putAll(news);
    }
  }

  /** Stores the current addresses of a member, so that this peer finds it after a restart. */
  private synchronized void remember(Host host, PeerId peer) {
    unremembered.remove(peer);
    if (!host.isConnected(peer)) {
      return;
    }
    List<Multiaddr> addresses =
        MemberAddresses.with(
            addresses(), peer, MemberAddresses.current(host, peer), administrators());
    if (!Set.copyOf(addresses).equals(Set.copyOf(state.addresses()))
        || !own().equals(state.own())) {
      keep(state.withAddresses(addresses, own()));
    }
  }

  /** Applies a change even if it cannot be written, since the other members act on it already. */
  private void keep(NetworkState next) {
    try {
      commit(next);
    } catch (MembershipException unwritable) {
      LOG.error("{}", unwritable.getMessage());
      apply(next);
    }
  }

  private void commit(NetworkState next) throws MembershipException {
    if (file != null) {
      try {
        file.write(MembershipFile.format(next));
      } catch (IOException unwritable) {
        throw new MembershipException(
            "The members cannot be written to %s: %s. Check it, and try again."
                .formatted(file, unwritable));
      }
    }
    apply(next);
  }

  private void apply(NetworkState next) {
    MemberList before = state.list();
    MemberList after = next.list();
    state = next;
    if (before != null && after != null && after != before) {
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
        .filter(peer -> !after.members().contains(peer) && !isOwn(peer))
        .forEach(peer -> LOG.info("{} was removed from this network", label(peer)));
    if (!before.isRemoved(ownEntry)) {
      warnIfRemoved();
    }
  }

  private void warnIfRemoved() {
    if (isRemoved()) {
      LOG.warn(
          "This machine was removed from its network. To bring it back, run invite on an"
              + " administrator, and serve --join here.");
    }
  }

  private String label(PeerId peer) {
    if (hasDelegates(peer)) {
      return "one of the deployment's own peers";
    }
    PeerNames known = names;
    return known == null ? peer.toString() : known.label(peer);
  }
}
