package io.grapevine.membership;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Statement.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The members of a network, decided from signed statements whatever their order. Immutable.
 *
 * <p>The founding and each appointment begin a <em>term</em> of an administrator. Terms are read by
 * seniority: first the founder's, then the others in the order of their appointment. So what is
 * valid in a term depends on more senior ones only.
 *
 * <ul>
 *   <li>Only the founder appoints. An administrator cannot remove a more senior one, or itself.
 *   <li>A removal ends each admission and appointment of its subject that does not name it. So it
 *       wins against what happens at the same time, and a later invitation wins against it.
 *   <li>The removal of an administrator names those of its statements that stay valid, so that it
 *       cannot add any with an earlier date.
 *   <li>An admission replaces those of its subject that it names. Of several that remain, one with
 *       limited {@link Rights} wins. An administrator has all rights.
 *   <li>A pool is admitted like a machine, under a key that comes from its secret. Its machines are
 *       not on the list: each shows a statement that it has signed with that key.
 *   <li>Each term has its own room. A statement that is not valid or does not fit is dropped. If a
 *       later statement makes it valid, it comes again with the list of a peer that has it.
 * </ul>
 */
public final class MemberList {
  /** The maximum number of terms over the life of a network, including the founder's. */
  public static final int MAX_TERMS = 16;

  /**
   * The maximum total size of the statements of one term, in bytes. Half is reserved for removals;
   * the rest holds 380 admissions.
   */
  public static final int MAX_TERM_BYTES = 128 << 10;

  /** The number of a founding that has delegates. */
  private static final int WITH_DELEGATES = 1;

  private static final Digest NO_TERM = Digest.ofDigest(new byte[Digest.SIZE_BYTES]);
  private static final Comparator<Statement> OLDEST_FIRST =
      Comparator.<Statement>comparingInt(statement -> statement.number)
          .thenComparing(statement -> statement.id.hex());

  /** The valid statements by their ids. */
  private final Map<Digest, Statement> valid = new LinkedHashMap<>();

  /** The founding and the appointments, by seniority. */
  private final List<Statement> terms = new ArrayList<>();

  private final Map<PeerId, List<Statement>> removals = new LinkedHashMap<>();

  /** The administrators with their terms, by seniority. */
  private final Map<PeerId, Statement> administrators = new LinkedHashMap<>();

  /** Maps each member to a statement that grants its membership. */
  private final Map<PeerId, Statement> members = new LinkedHashMap<>();

  /** The same for each pool. */
  private final Map<PeerId, Statement> pools = new LinkedHashMap<>();

  /**
   * @param checked statements whose signatures were checked before
   */
  private MemberList(Statement founding, Map<Digest, Statement> checked, Collection<Statement> more)
      throws MalformedException {
    Map<Digest, Set<Statement>> byTerm = new LinkedHashMap<>();
    for (Collection<Statement> some : List.of(checked.values(), more)) {
      some.forEach(s -> byTerm.computeIfAbsent(s.term, _ -> new TreeSet<>(OLDEST_FIRST)).add(s));
    }
    add(founding);
    for (int rank = 0; rank < terms.size(); rank++) {
      Statement term = terms.get(rank);
      List<Statement> ends = ends(term);
      if (ends.isEmpty()) {
        administrators.putIfAbsent(term.subject, term);
      }
      int room = MAX_TERM_BYTES;
      for (Statement statement : byTerm.getOrDefault(term.id, Set.of())) {
        if (statement.size() <= room
            && isAllowed(statement)
            && ends.stream().allMatch(removal -> removal.seen.contains(statement.id))) {
          if (!checked.containsKey(statement.id)) {
            statement.requireSignatureOf(term.subject);
          }
          room -= statement.size();
          add(statement);
        }
      }
    }
    members.putAll(administrators);
    admissions()
        .sorted(
            Comparator.comparing((Statement it) -> it.rights.isFull())
                .thenComparing(it -> it.rights.mayReturnChildren()))
        .filter(it -> !administrators.containsKey(it.subject))
        .forEach(it -> (it.rights.isPool() ? pools : members).putIfAbsent(it.subject, it));
  }

  /** The admissions that were neither ended nor replaced. */
  private Stream<Statement> admissions() {
    List<Statement> all = valid.values().stream().filter(it -> it.kind == Kind.ADMIT).toList();
    Set<Digest> replaced = new LinkedHashSet<>();
    all.forEach(it -> replaced.addAll(it.seen));
    return all.stream().filter(it -> !replaced.contains(it.id) && ends(it).isEmpty());
  }

  /**
   * Whether the author may make this statement. Terms are read by seniority, so at this point
   * {@code administrators} holds nobody who is junior to the author.
   */
  private boolean isAllowed(Statement statement) {
    return switch (statement.kind) {
      case FOUND, DELEGATE -> false;
      case ADMIT -> true;
      case APPOINT -> statement.term.equals(id()) && terms.size() < MAX_TERMS;
      case REMOVE -> !administrators.containsKey(statement.subject);
    };
  }

  private void add(Statement statement) {
    valid.put(statement.id, statement);
    if (statement.kind == Kind.REMOVE) {
      removals.computeIfAbsent(statement.subject, _ -> new ArrayList<>()).add(statement);
    } else if (statement.kind != Kind.ADMIT) {
      terms.add(statement);
    }
  }

  /** The removals that end an admission or an appointment. */
  private List<Statement> ends(Statement statement) {
    return removalsOf(statement.subject).filter(end -> !statement.seen.contains(end.id)).toList();
  }

  private Stream<Statement> removalsOf(PeerId peer) {
    return removals.getOrDefault(peer, List.of()).stream();
  }

  /**
   * The list of a new network.
   *
   * @param nonce a random value that distinguishes two networks of one founder
   */
  public static MemberList found(KeyPair founder, Digest nonce) {
    return found(founder, 0, nonce);
  }

  /**
   * The list of an application, whose instances share the founder's key. They change with each
   * deployment and would fill the list, so they are <em>delegates</em> and not on it.
   */
  public static MemberList foundForDelegates(KeyPair founder, Digest nonce) {
    return found(founder, WITH_DELEGATES, nonce);
  }

  private static MemberList found(KeyPair founder, int number, Digest nonce) {
    try {
      return of(
          List.of(
              Statement.sign(
                  founder,
                  Kind.FOUND,
                  NO_TERM,
                  number,
                  nonce,
                  founder.peerId(),
                  Rights.FULL,
                  Set.of())));
    } catch (MalformedException impossible) {
      throw new IllegalStateException("a peer's own signature is valid", impossible);
    }
  }

  /** Whether a peer id is that of a founder which is not a machine, and acts through delegates. */
  public boolean hasDelegates(PeerId founder) {
    return terms.getFirst().number == WITH_DELEGATES && terms.getFirst().subject.equals(founder);
  }

  /** Signs the statement with which a peer shows that it acts for the founder. */
  public Statement delegate(KeyPair founder, PeerId peer) {
    return Statement.sign(founder, Kind.DELEGATE, id(), 0, NO_TERM, peer, Rights.FULL, Set.of());
  }

  /**
   * Signs the statement with which a machine shows that it has the secret of a pool. It is of no
   * use to any other.
   */
  public static Statement poolProof(Invitation.Ticket ticket, PeerId machine) {
    KeyPair pool = ticket.poolKey();
    return Statement.sign(
        pool,
        Kind.DELEGATE,
        ticket.network(),
        0,
        Digest.of(pool.peerId().toBytes()),
        machine,
        Rights.FULL,
        Set.of());
  }

  /**
   * The pool to which a machine belongs by the statements that it shows, even if that pool was
   * removed.
   *
   * @throws MalformedException if the signature is forged
   */
  public Optional<PeerId> poolOf(PeerId machine, Collection<Statement> shown)
      throws MalformedException {
    Optional<Statement> proof =
        shown.stream()
            .filter(
                it ->
                    it.kind == Kind.DELEGATE && it.term.equals(id()) && it.subject.equals(machine))
            .findFirst();
    Optional<PeerId> pool =
        proof.flatMap(
            own ->
                valid.values().stream()
                    .filter(
                        it ->
                            it.rights.isPool() && Digest.of(it.subject.toBytes()).equals(own.nonce))
                    .map(it -> it.subject)
                    .findFirst());
    if (pool.isPresent()) {
      proof.orElseThrow().requireSignatureOf(pool.get());
    }
    return pool;
  }

  /** Whether an id is that of a pool, even of a removed one. */
  public boolean wasPool(PeerId id) {
    return nameOfPool(id).isPresent();
  }

  /** The name of a pool, even if it has been removed. */
  public Optional<String> nameOfPool(PeerId id) {
    return Optional.ofNullable(pools.get(id))
        .or(
            () ->
                valid.values().stream()
                    .filter(it -> it.rights.isPool() && it.subject.equals(id))
                    .findAny())
        .map(it -> it.rights.pool());
  }

  public Set<PeerId> pools() {
    return Collections.unmodifiableSet(pools.keySet());
  }

  /** The rights of a member or a pool; empty for any other peer. */
  public Optional<Rights> rightsOf(PeerId peer) {
    return entryOf(peer).map(it -> it.rights);
  }

  private Optional<Statement> entryOf(PeerId peer) {
    return Optional.ofNullable(members.containsKey(peer) ? members.get(peer) : pools.get(peer));
  }

  /**
   * The peer that a statement makes a delegate in this network; empty for any other statement.
   *
   * @throws MalformedException if the signature is forged
   */
  public Optional<PeerId> delegateIn(Statement statement) throws MalformedException {
    if (statement.kind != Kind.DELEGATE
        || !statement.term.equals(id())
        || !statement.nonce.equals(NO_TERM)) {
      return Optional.empty();
    }
    statement.requireSignatureOf(terms.getFirst().subject);
    return Optional.of(statement.subject);
  }

  /** The nonces of all admissions. */
  public Stream<Digest> usedInvitations() {
    return valid.values().stream().filter(it -> it.kind == Kind.ADMIT).map(it -> it.nonce);
  }

  /**
   * The list of the network whose founding comes first among the statements.
   *
   * @throws MalformedException if there is no founding, or a signature is forged
   */
  public static MemberList of(Collection<Statement> statements) throws MalformedException {
    for (Statement statement : statements) {
      if (statement.kind == Kind.FOUND && statement.seen.isEmpty()) {
        statement.requireSignatureOf(statement.subject);
        return new MemberList(statement, Map.of(), statements);
      }
    }
    throw new MalformedException("a list of members lacks its first statement");
  }

  /**
   * This list with further statements; the same object if they change nothing.
   *
   * @throws MalformedException if a statement that would be valid has a forged signature
   */
  public MemberList with(Collection<Statement> more) throws MalformedException {
    MemberList merged = new MemberList(terms.getFirst(), valid, more);
    return merged.valid.keySet().equals(valid.keySet()) ? this : merged;
  }

  /**
   * This list with a further member or pool, or with other rights for one.
   *
   * @param nonce an unpredictable value, by which {@link #admittedWith} finds the member
   * @throws MembershipException if the author may not do this, or has no room left
   */
  public MemberList admit(KeyPair author, PeerId peer, Rights rights, Digest nonce)
      throws MembershipException {
    return sign(
        author,
        Kind.ADMIT,
        peer,
        rights,
        nonce,
        Stream.concat(removalsOf(peer), admissions().filter(it -> it.subject.equals(peer))));
  }

  /** This list with a further administrator, the most junior one. Fails like {@link #admit}. */
  public MemberList appoint(KeyPair founder, PeerId peer, Digest nonce) throws MembershipException {
    return sign(founder, Kind.APPOINT, peer, Rights.FULL, nonce, removalsOf(peer));
  }

  /** This list without a member. Fails like {@link #admit}. */
  public MemberList remove(KeyPair author, PeerId peer, Digest nonce) throws MembershipException {
    Stream<Statement> stay =
        terms.stream().filter(term -> term.subject.equals(peer)).flatMap(this::signedIn);
    return sign(author, Kind.REMOVE, peer, Rights.FULL, nonce, stay);
  }

  private MemberList sign(
      KeyPair author,
      Kind kind,
      PeerId subject,
      Rights rights,
      Digest nonce,
      Stream<Statement> seen)
      throws MembershipException {
    Statement term = administrators.get(author.peerId());
    if (term == null) {
      throw new MembershipException("This machine is not an administrator. Use one that is.");
    }
    List<Statement> earlier = signedIn(term).toList();
    List<Digest> ids = seen.map(statement -> statement.id).toList();
    Statement next =
        Statement.sign(author, kind, term.id, earlier.size(), nonce, subject, rights, ids);
    int bytes = earlier.stream().mapToInt(Statement::size).sum() + next.size();
    if (bytes > (kind == Kind.REMOVE ? MAX_TERM_BYTES : MAX_TERM_BYTES / 2)
        || (kind == Kind.APPOINT && terms.size() == MAX_TERMS)) {
      throw new MembershipException(
          "The list of members has no room for this change by this machine. Use another"
              + " administrator, or begin a new network. Machines that come and go belong in a"
              + " pool.");
    }
    try {
      MemberList changed = with(List.of(next));
      if (!changed.valid.containsKey(next.id)) {
        throw new MembershipException("This machine may not do this. Ask the first machine.");
      }
      return changed;
    } catch (MalformedException impossible) {
      throw new IllegalStateException("a peer's own signature is valid", impossible);
    }
  }

  private Stream<Statement> signedIn(Statement term) {
    return valid.values().stream().filter(statement -> statement.term.equals(term.id));
  }

  /** The id of the network, which is that of its founding. */
  public Digest id() {
    return terms.getFirst().id;
  }

  /** Whether the statements have the founding of another network. */
  public boolean isForeign(Collection<Statement> statements) {
    return statements.stream().anyMatch(s -> s.kind == Kind.FOUND && !s.id.equals(id()));
  }

  /** All members, with the administrators. */
  public Set<PeerId> members() {
    return Collections.unmodifiableSet(members.keySet());
  }

  /** The administrators by seniority. The founder is the first, and cannot be removed. */
  public List<PeerId> administrators() {
    return List.copyOf(administrators.keySet());
  }

  /** The administrator that made a peer a member; empty for the founder and for other peers. */
  public Optional<PeerId> inviterOf(PeerId member) {
    return entryOf(member).map(statement -> valid.get(statement.term)).map(term -> term.subject);
  }

  /** How often each peer was removed, also one that was admitted again. */
  public Map<PeerId, Integer> removalCounts() {
    Map<PeerId, Integer> counts = new LinkedHashMap<>();
    removals.forEach((peer, all) -> counts.put(peer, all.size()));
    return counts;
  }

  /** Whether a peer was removed and not admitted again. */
  public boolean isRemoved(PeerId peer) {
    return removals.containsKey(peer) && !members.containsKey(peer);
  }

  /** The peers that were admitted with a nonce, also those that were removed since. */
  public List<PeerId> admittedWith(Digest nonce) {
    return valid.values().stream()
        .filter(statement -> statement.kind == Kind.ADMIT && statement.nonce.equals(nonce))
        .map(statement -> statement.subject)
        .toList();
  }

  /** The valid statements, the founding first. Equal lists give them in the same order. */
  public List<Statement> statements() {
    return List.copyOf(valid.values());
  }

  /** The statements that show to any peer of this network that a peer is a member; may be none. */
  public List<Statement> proofOf(PeerId member) {
    return withTerms(entryOf(member).stream());
  }

  /**
   * The statements that a peer needs before it connects. A removed one learns of its removal. A
   * member learns which administrators were removed, since one of them may have deceived it.
   */
  public List<Statement> newsFor(PeerId peer) {
    return withTerms(
        entryOf(peer).isPresent()
            ? terms.stream().flatMap(term -> ends(term).stream())
            : removalsOf(peer));
  }

  private List<Statement> withTerms(Stream<Statement> statements) {
    Set<Statement> all = new LinkedHashSet<>();
    statements.forEach(
        statement -> {
          all.add(terms.getFirst());
          all.add(valid.getOrDefault(statement.term, statement));
          all.add(statement);
        });
    return List.copyOf(all);
  }
}
