package io.grapevine.run.consent;

import io.grapevine.coordination.KnownPeer;
import io.grapevine.coordination.PeerNames;
import io.grapevine.job.JobOptions;
import io.grapevine.job.message.Announcement;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.run.sandbox.Lending;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the machines that this one trusts with its runs, and keeps trust and {@link Lending} in
 * step with the list of members.
 *
 * <p>A run needs the consent of both ends. The worker's owner lends the machine. The sender trusts
 * it, since it gets the files and variables of the run, and any member can announce that it lends.
 * Apart from the user's own decisions, only two events change either:
 *
 * <ul>
 *   <li>A machine becomes one of the {@linkplain NetworkMembers#ownMachines user's own}. It is then
 *       trusted, and this machine is lent to it if the user has agreed to that, by {@code invite
 *       --mine} or at {@code join}. This happens once, so that the user can take either back.
 *   <li>A machine is removed, or ceases to be one of the user's own. It then loses both. If this
 *       machine is the removed one, all others lose both.
 * </ul>
 *
 * <p>{@link #reconcile} finds these events by comparing the list with what it has handled, and not
 * from notifications. So it also finds those that happened while this machine was off: if a member
 * was removed and invited again in that time, its count of removals differs.
 *
 * <p>Safe for use by many threads.
 */
public final class Consent {
  /** Most trusted machines: with this one, they have to fit among the workers of a job. */
  public static final int TRUSTED_MAX = JobOptions.WORKERS_MAX - 1;

  /** What the user is told at that limit. */
  public static final String TOO_MANY =
      TRUSTED_MAX
          + " machines are trusted, which is the limit. Take one back: grapevine trust --off NAME";

  private static final Logger LOG = LoggerFactory.getLogger(Consent.class);

  private final ConsentFile state;
  private final Lending lending;
  private final NetworkMembers members;
  private final PeerNames names;
  private @Nullable List<PeerId> logged;

  private Consent(ConsentFile state, Lending lending, NetworkMembers members, PeerNames names) {
    this.state = state;
    this.lending = lending;
    this.members = members;
    this.names = names;
  }

  /**
   * Reads the state, catches up with the list of members, and follows it from now on.
   *
   * @param data the directory of the peer
   * @param background runs the reactions to changes, which write files
   * @throws IOException if the file is damaged
   */
  public static Consent start(
      Path data, Lending lending, NetworkMembers members, PeerNames names, Executor background)
      throws IOException {
    Consent consent = new Consent(new ConsentFile(data), lending, members, names);
    members.addListener(
        new NetworkMembers.Listener() {
          @Override
          public void membersChanged() {
            background.execute(consent::reconcile);
          }

          @Override
          public void ownMachineInvited() {
            background.execute(() -> consent.lendToOwnMachines(true));
          }
        });
    consent.reconcile();
    // The setting grapevine.run.lend-to may still name a removed machine.
    lending.revoke(consent::isRemoved);
    consent.logLending();
    return consent;
  }

  /** The other machines that may get runs. */
  public synchronized List<PeerId> trusted() {
    return List.copyOf(state.trusted);
  }

  /** The machines that may get runs, with this one. */
  public synchronized Set<PeerId> workers() {
    Set<PeerId> workers = new HashSet<>(state.trusted);
    workers.add(names.self());
    return workers;
  }

  /**
   * Whether a run could go to any machine at all: a trusted one, or this one if it lends to itself.
   */
  public synchronized boolean hasMachine() {
    return !state.trusted.isEmpty() || lending.terms().to().contains(names.self());
  }

  /** The members that say that they are lent, and about which the user has not decided. */
  public List<PeerId> undecidedAmong(Collection<KnownPeer> heard) {
    Set<PeerId> present = members.members();
    return heard.stream()
        .map(KnownPeer::announcement)
        .filter(said -> said.workTypes().contains(Lending.TYPE))
        .map(Announcement::peer)
        .filter(peer -> present.contains(peer) && isUndecided(peer))
        .toList();
  }

  /** Whether the user has yet to say if a machine may get runs. */
  public synchronized boolean isUndecided(PeerId peer) {
    return !workers().contains(peer) && !state.declined.contains(peer);
  }

  /**
   * Lets a machine get runs. A removed one stays without trust.
   *
   * @return false if {@value #TRUSTED_MAX} others are trusted already
   */
  public synchronized boolean trust(PeerId peer) throws IOException {
    reconcile();
    if (!isRemoved(peer) && !add(peer)) {
      return false;
    }
    state.save();
    return true;
  }

  private boolean add(PeerId peer) {
    if (!workers().contains(peer)) {
      if (state.trusted.size() >= TRUSTED_MAX) {
        return false;
      }
      state.trusted.add(peer);
    }
    state.declined.remove(peer);
    return true;
  }

  /** Sends a machine no further runs. Those that were accepted keep their machines. */
  public synchronized void distrust(PeerId peer) throws IOException {
    reconcile();
    state.trusted.remove(peer);
    if (members.members().contains(peer)) {
      state.declined.add(peer);
    }
    state.save();
  }

  /**
   * Replaces the terms of lending by those that the owner wants, without removed machines. A
   * machine that is taken back altogether is also not lent to own machines that join later.
   *
   * @return why this machine cannot be lent, and what to do; empty if the terms are in force
   */
  public synchronized Optional<String> lend(Lending.Terms terms) throws IOException {
    reconcile();
    Optional<String> refusal = lending.set(terms);
    lending.revoke(this::isRemoved);
    if (terms.to().isEmpty()) {
      lendToOwnMachines(false);
    }
    return refusal;
  }

  private synchronized void lendToOwnMachines(boolean isAgreed) {
    if (state.lendsToOwn != isAgreed) {
      state.lendsToOwn = isAgreed;
      state.withoutSandbox = false;
      try {
        state.save();
      } catch (IOException unwritable) {
        logUnwritable(unwritable);
      }
    }
  }

  private boolean isRemoved(PeerId peer) {
    return members.removalCounts().containsKey(peer) && !members.members().contains(peer);
  }

  /**
   * What it revokes ends at once, even if the disk refuses; the next start then revokes it again.
   */
  private synchronized void reconcile() {
    Map<PeerId, Integer> removals = members.removalCounts();
    Set<PeerId> own = members.ownMachines();
    if (removals.equals(state.removals) && own.equals(state.own) && !state.hasJoined) {
      return;
    }
    Predicate<PeerId> wasRemoved =
        peer -> removals.containsKey(peer) && !removals.get(peer).equals(state.removals.get(peer));
    Set<PeerId> formerlyOwn = new HashSet<>(state.own);
    if (!state.hasJoined) {
      formerlyOwn.removeAll(own);
    }
    Predicate<PeerId> ends =
        wasRemoved.test(names.self())
            ? peer -> !peer.equals(names.self())
            : wasRemoved.or(formerlyOwn::contains);
    try {
      state.trusted.removeIf(ends);
      state.declined.removeIf(ends);
      state.own.removeIf(ends);
      lending.revoke(ends);
      Set<PeerId> joined = new LinkedHashSet<>(own);
      joined.removeAll(state.own);
      welcome(joined);
      state.own.addAll(joined);
      state.removals.clear();
      state.removals.putAll(removals);
      state.hasJoined = false;
      state.save();
    } catch (IOException unwritable) {
      logUnwritable(unwritable);
    }
  }

  private void welcome(Set<PeerId> joined) throws IOException {
    joined.forEach(this::add);
    if (state.lendsToOwn && !joined.isEmpty()) {
      lending
          .extend(joined, state.withoutSandbox)
          .ifPresentOrElse(
              why -> LOG.warn("Your machine {} may not run commands here. {}", labels(joined), why),
              this::logLending);
    }
  }

  private synchronized void logLending() {
    List<PeerId> to = lending.terms().to();
    if (to.equals(logged)) {
      return;
    }
    logged = to;
    if (to.isEmpty()) {
      LOG.info("No machine may run commands here");
    } else {
      LOG.info("{} may run commands here. To take that back: grapevine lend --off", labels(to));
    }
  }

  /** With the ids, since machines choose their names. */
  private String labels(Collection<PeerId> peers) {
    return peers.stream()
        .map(peer -> names.find(peer).map(name -> name + " (" + peer + ")").orElse("" + peer))
        .collect(Collectors.joining(", "));
  }

  private static void logUnwritable(IOException cause) {
    LOG.error(
        "A change of trust or lending cannot be stored: {}. Check the disk and the rights of the"
            + " peer's directory.",
        cause.toString());
  }
}
