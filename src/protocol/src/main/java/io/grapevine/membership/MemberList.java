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
 * The members of a network, derived from a set of signed statements regardless of their order.
 * Immutable.
 *
 * <p>The founding statement and each appointment start an administrator's <em>term</em>. Terms are
 * evaluated by seniority: first the founder's, then the others in order of appointment. The
 * validity of a statement therefore depends only on more senior terms.
 *
 * <ul>
 *   <li>Only the founder can appoint administrators. An administrator cannot remove itself or a
 *       more senior administrator.
 *   <li>A removal revokes every admission and appointment of its subject that does not reference
 *       the removal. A removal therefore wins over a concurrent admission, but the peer can be
 *       invited again later.
 *   <li>The removal of an administrator lists which of that administrator's statements remain
 *       valid, so that the removed administrator cannot backdate new ones.
 *   <li>An admission replaces any earlier admissions of the same subject that it references. If
 *       several admissions remain, one with limited {@link Rights} takes precedence. An
 *       administrator has all rights.
 *   <li>A pool is admitted like a machine, under a key derived from its secret. Its machines are
 *       not on the list: each presents a statement that it has signed with that key.
 *   <li>Each term has its own size limit. A statement that is invalid or exceeds the limit is
 *       dropped. If a dropped statement becomes valid later, this peer receives it again from
 *       another peer's list.
 * </ul>
 */
public final class MemberList {
  /**
   * The maximum number of administrator terms over the life of a network, including the founder's.
   */
  public static final int MAX_TERMS = 16;

  /**
   * The maximum total size of the statements of one term, in bytes. Half is reserved for removals;
   * the rest can hold 380 admissions.
   */
  public static final int MAX_TERM_BYTES = 128 << 10;

  /**
   * The value of {@code Statement.number} that marks the founding statement of a network with
   * delegates.
   */
  private static final int WITH_DELEGATES = 1;

  private static final Digest NO_TERM = Digest.ofDigest(new byte[Digest.SIZE_BYTES]);
  private static final Comparator<Statement> OLDEST_FIRST =
      Comparator.<Statement>comparingInt(statement -> statement.number)
          .thenComparing(statement -> statement.id.hex());

  /** The valid statements by their ids. */
  private final Map<Digest, Statement> valid = new LinkedHashMap<>();

  /** The founding statement and the appointments, ordered by seniority. */
  private final List<Statement> terms = new ArrayList<>();

  private final Map<PeerId, List<Statement>> removals = new LinkedHashMap<>();

  /** The administrators with their terms, by seniority. */
  private final Map<PeerId, Statement> administrators = new LinkedHashMap<>();

  /** Maps each member to a statement that grants its membership. */
  private final Map<PeerId, Statement> members = new LinkedHashMap<>();

  /** Maps each pool to the statement that admitted it. */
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
      int bytesLeft = MAX_TERM_BYTES;
      for (Statement statement : byTerm.getOrDefault(term.id, Set.of())) {
        if (statement.size() <= bytesLeft
            && isAllowed(statement)
            && ends.stream().allMatch(removal -> removal.seen.contains(statement.id))) {
          if (!checked.containsKey(statement.id)) {
            statement.requireSignatureOf(term.subject);
          }
          bytesLeft -= statement.size();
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

  /** Returns the admissions that have been neither revoked nor replaced. */
  private Stream<Statement> admissions() {
    List<Statement> all = valid.values().stream().filter(it -> it.kind == Kind.ADMIT).toList();
    Set<Digest> replaced = new LinkedHashSet<>();
    all.forEach(it -> replaced.addAll(it.seen));
    return all.stream().filter(it -> !replaced.contains(it.id) && ends(it).isEmpty());
  }

  /**
   * Whether the author is allowed to make this statement. Terms are evaluated by seniority, so at
   * this point {@code administrators} contains no one junior to the author.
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

  /** Returns the removals that revoke the given admission or appointment. */
  private List<Statement> ends(Statement statement) {
    return removalsOf(statement.subject).filter(end -> !statement.seen.contains(end.id)).toList();
  }

  private Stream<Statement> removalsOf(PeerId peer) {
    return removals.getOrDefault(peer, List.of()).stream();
  }

  /**
   * Creates the member list of a new network.
   *
   * @param nonce a random value that distinguishes two networks of one founder
   */
  public static MemberList found(KeyPair founder, Digest nonce) {
    return found(founder, 0, nonce);
  }

  /**
   * Creates the member list of an application whose instances share the founder's key. The
   * instances change with every deployment and would fill up the list, so they act as
   * <em>delegates</em> and are not listed.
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
      throw new IllegalStateException("failed to verify this peer's own signature", impossible);
    }
  }

  /** Whether the peer id belongs to a founder that is not a machine and acts through delegates. */
  public boolean hasDelegates(PeerId founder) {
    return terms.getFirst().number == WITH_DELEGATES && terms.getFirst().subject.equals(founder);
  }

  /** Signs the statement that a peer presents to prove that it acts for the founder. */
  public Statement delegate(KeyPair founder, PeerId peer) {
    return Statement.sign(founder, Kind.DELEGATE, id(), 0, NO_TERM, peer, Rights.FULL, Set.of());
  }

  /**
   * Signs the statement that a machine presents to prove that it knows a pool's secret. The
   * statement is valid only for that machine.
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
   * Returns the pool to which a machine belongs according to the statements that it presents, even
   * if that pool was removed.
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

  /** Whether the id belongs to a current or removed pool. */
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
   * Returns the peer that the statement authorizes as a delegate in this network, or empty for any
   * other statement.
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
   * Builds the member list of the network defined by the first founding statement in the
   * collection.
   *
   * @throws MalformedException if there is no founding statement, or a signature is forged
   */
  public static MemberList of(Collection<Statement> statements) throws MalformedException {
    for (Statement statement : statements) {
      if (statement.kind == Kind.FOUND && statement.seen.isEmpty()) {
        statement.requireSignatureOf(statement.subject);
        return new MemberList(statement, Map.of(), statements);
      }
    }
    throw new MalformedException("the member list has no founding statement");
  }

  /**
   * Returns a list that also includes the given statements, or this instance if they change
   * nothing.
   *
   * @throws MalformedException if a statement that would be valid has a forged signature
   */
  public MemberList with(Collection<Statement> more) throws MalformedException {
    MemberList merged = new MemberList(terms.getFirst(), valid, more);
    return merged.valid.keySet().equals(valid.keySet()) ? this : merged;
  }

  /**
   * Returns a list with an additional member or pool, or with new rights for an existing one.
   *
   * @param nonce an unpredictable value, by which {@link #admittedWith} finds the member
   * @throws MembershipException if the author is not allowed to do this, or has reached its size
   *     limit for statements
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

  /**
   * Returns a list with an additional administrator, who becomes the most junior one. Throws for
   * the same reasons as {@link #admit}.
   */
  public MemberList appoint(KeyPair founder, PeerId peer, Digest nonce) throws MembershipException {
    return sign(founder, Kind.APPOINT, peer, Rights.FULL, nonce, removalsOf(peer));
  }

  /** Returns a list without the given member. Throws for the same reasons as {@link #admit}. */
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
      throw new MembershipException(
          "This machine is not an administrator. Make this change on an administrator.");
    }
    List<Statement> earlier = signedIn(term).toList();
    List<Digest> ids = seen.map(statement -> statement.id).toList();
    Statement next =
        Statement.sign(author, kind, term.id, earlier.size(), nonce, subject, rights, ids);
    int bytes = earlier.stream().mapToInt(Statement::size).sum() + next.size();
    if (bytes > (kind == Kind.REMOVE ? MAX_TERM_BYTES : MAX_TERM_BYTES / 2)
        || (kind == Kind.APPOINT && terms.size() == MAX_TERMS)) {
      throw new MembershipException(
          "This machine has reached its limit of changes to the member list. Use another"
              + " administrator, or create a new network. Use a pool for short-lived machines.");
    }
    try {
      MemberList changed = with(List.of(next));
      if (!changed.valid.containsKey(next.id)) {
        throw new MembershipException(
            "This machine is not allowed to make this change. Make it on the first machine of the"
                + " network.");
      }
      return changed;
    } catch (MalformedException impossible) {
      throw new IllegalStateException("failed to verify this peer's own signature", impossible);
    }
  }

  private Stream<Statement> signedIn(Statement term) {
    return valid.values().stream().filter(statement -> statement.term.equals(term.id));
  }

  /** Returns the network id, which is the id of the founding statement. */
  public Digest id() {
    return terms.getFirst().id;
  }

  /** Whether the statements include the founding statement of another network. */
  public boolean isForeign(Collection<Statement> statements) {
    return statements.stream().anyMatch(s -> s.kind == Kind.FOUND && !s.id.equals(id()));
  }

  /** Returns all members, including the administrators. */
  public Set<PeerId> members() {
    return Collections.unmodifiableSet(members.keySet());
  }

  /** The administrators by seniority. The founder is the first, and cannot be removed. */
  public List<PeerId> administrators() {
    return List.copyOf(administrators.keySet());
  }

  /**
   * Returns the administrator that admitted a member; empty for the founder and for non-members.
   */
  public Optional<PeerId> inviterOf(PeerId member) {
    return entryOf(member).map(statement -> valid.get(statement.term)).map(term -> term.subject);
  }

  /** Returns how many times each peer has been removed, including peers that were readmitted. */
  public Map<PeerId, Integer> removalCounts() {
    Map<PeerId, Integer> counts = new LinkedHashMap<>();
    removals.forEach((peer, all) -> counts.put(peer, all.size()));
    return counts;
  }

  /** Whether a peer was removed and not admitted again. */
  public boolean isRemoved(PeerId peer) {
    return removals.containsKey(peer) && !members.containsKey(peer);
  }

  /**
   * Returns the peers that were admitted with the given nonce, including those that have since been
   * removed.
   */
  public List<PeerId> admittedWith(Digest nonce) {
    return valid.values().stream()
        .filter(statement -> statement.kind == Kind.ADMIT && statement.nonce.equals(nonce))
        .map(statement -> statement.subject)
        .toList();
  }

  /**
   * Returns the valid statements, starting with the founding statement. Equal lists return them in
   * the same order.
   */
  public List<Statement> statements() {
    return List.copyOf(valid.values());
  }

  /**
   * Returns the statements that prove a peer's membership to any other peer of this network; empty
   * for a non-member.
   */
  public List<Statement> proofOf(PeerId member) {
    return withTerms(entryOf(member).stream());
  }

  /**
   * Returns the statements that a peer must receive before it connects. A removed peer learns of
   * its removal. A member learns which administrators were removed, since a removed administrator
   * may have given it false information.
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
