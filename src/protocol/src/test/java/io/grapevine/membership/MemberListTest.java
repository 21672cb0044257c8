package io.grapevine.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Statement.Kind;
import io.grapevine.testing.Randomised;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MemberListTest {
  private static final List<KeyPair> KEYS =
      Stream.generate(() -> KeyPair.generate(new SecureRandom())).limit(6).toList();
  private static final KeyPair FIRST = KEYS.get(0);
  private static final KeyPair SENIOR = KEYS.get(1);
  private static final KeyPair JUNIOR = KEYS.get(2);
  private static final KeyPair MEMBER = KEYS.get(3);
  private static final PeerId NEWCOMER = KEYS.get(4).peerId();

  private int nonces;
  private final MemberList list;

  MemberListTest() throws MembershipException {
    list =
        MemberList.found(FIRST, nonce())
            .appoint(FIRST, SENIOR.peerId(), nonce())
            .appoint(FIRST, JUNIOR.peerId(), nonce())
            .admit(JUNIOR, MEMBER.peerId(), Rights.FULL, nonce());
  }

  @Test
  void administratorsAreListedBySeniority() {
    assertThat(list.administrators())
        .containsExactly(FIRST.peerId(), SENIOR.peerId(), JUNIOR.peerId());
    assertThat(list.members()).hasSize(4).contains(MEMBER.peerId());
  }

  @Test
  void statementSignedByANonAdministratorIsNotStored() throws Exception {
    Statement own = sign(MEMBER, Kind.REMOVE, JUNIOR.peerId());
    Statement second = sign(MEMBER, Kind.ADMIT, NEWCOMER);

    assertThat(list.with(List.of(own, second))).isSameAs(list);
    assertThatThrownBy(() -> list.admit(MEMBER, NEWCOMER, Rights.FULL, nonce()))
        .isInstanceOf(MembershipException.class);
  }

  @Test
  void statementInTheNameOfAnAdministratorIsRefused() {
    Statement forged =
        Statement.sign(MEMBER, Kind.ADMIT, list.id(), 9, nonce(), NEWCOMER, Rights.FULL, Set.of());

    assertThatThrownBy(() -> list.with(List.of(forged))).isInstanceOf(MalformedException.class);
  }

  @Test
  void statementOfAnotherNetworkIsDropped() throws Exception {
    List<Statement> other =
        MemberList.found(FIRST, nonce()).admit(FIRST, NEWCOMER, Rights.FULL, nonce()).statements();

    assertThat(list.with(other)).isSameAs(list);
    assertThat(list.isForeign(other)).isTrue();
  }

  @Test
  void juniorAdministratorCannotRemoveASeniorOneOrAppoint() throws Exception {
    List<Statement> attack =
        List.of(
            sign(JUNIOR, Kind.REMOVE, SENIOR.peerId()),
            sign(JUNIOR, Kind.REMOVE, FIRST.peerId()),
            sign(JUNIOR, Kind.APPOINT, NEWCOMER));

    assertThat(list.with(attack)).isSameAs(list);
  }

  @Test
  void inviterOfAMemberIsStillKnownAfterTheInviterIsRemoved() throws Exception {
    MemberList after = list.remove(FIRST, JUNIOR.peerId(), nonce());

    assertThat(after.inviterOf(MEMBER.peerId())).contains(JUNIOR.peerId());
    assertThat(after.inviterOf(FIRST.peerId())).isEmpty();
  }

  @Test
  void removedAdministratorCannotBackdate() throws Exception {
    MemberList withheld =
        list.admit(JUNIOR, NEWCOMER, Rights.FULL, nonce()).remove(JUNIOR, MEMBER.peerId(), nonce());
    MemberList after = list.remove(SENIOR, JUNIOR.peerId(), nonce());

    assertThat(after.with(withheld.statements())).isSameAs(after);
    assertThat(withheld.with(after.statements()).members())
        .containsExactlyInAnyOrder(FIRST.peerId(), SENIOR.peerId(), MEMBER.peerId());
  }

  @Test
  void removalByARemovedAdministratorIsUndoneByUpdatesFromAnotherMember() throws Exception {
    MemberList deceived = list.remove(JUNIOR, MEMBER.peerId(), nonce());
    MemberList right = list.remove(FIRST, JUNIOR.peerId(), nonce());

    assertThat(deceived.with(right.newsFor(SENIOR.peerId())).members()).contains(MEMBER.peerId());
  }

  @Test
  void removedMachineCanBeAdmittedAgainWithoutItsRank() throws Exception {
    MemberList removed = list.remove(FIRST, SENIOR.peerId(), nonce());
    MemberList back = removed.admit(JUNIOR, SENIOR.peerId(), Rights.FULL, nonce());

    assertThat(removed.isRemoved(SENIOR.peerId())).isTrue();
    assertThat(back.members()).contains(SENIOR.peerId());
    assertThat(back.administrators()).doesNotContain(SENIOR.peerId());
    assertThat(back.remove(JUNIOR, SENIOR.peerId(), nonce()).isRemoved(SENIOR.peerId())).isTrue();
  }

  @Test
  void reappointedAdministratorDoesNotRegainItsFormerSeniority() throws Exception {
    MemberList again =
        list.remove(FIRST, SENIOR.peerId(), nonce()).appoint(FIRST, SENIOR.peerId(), nonce());

    assertThat(again.administrators()).endsWith(JUNIOR.peerId(), SENIOR.peerId());
    assertThat(again.with(List.of(sign(SENIOR, Kind.REMOVE, JUNIOR.peerId())))).isSameAs(again);
  }

  @Test
  void removalWinsAgainstAnAdmissionAtTheSameTime() throws Exception {
    MemberList removed = list.remove(JUNIOR, MEMBER.peerId(), nonce());
    MemberList admitted = list.admit(FIRST, MEMBER.peerId(), Rights.FULL, nonce());

    assertThat(admitted.with(removed.statements()).isRemoved(MEMBER.peerId())).isTrue();
  }

  @Test
  void statementsOfAnAdministratorRestoredFromABackupMergeWithItsLostOnes() throws Exception {
    MemberList lost = list.remove(FIRST, MEMBER.peerId(), nonce());
    MemberList restored = list.admit(FIRST, NEWCOMER, Rights.FULL, nonce());

    MemberList both = lost.with(restored.statements());

    assertThat(both.members()).contains(NEWCOMER).doesNotContain(MEMBER.peerId());
    assertThat(both.administrators()).isEqualTo(list.administrators());
  }

  @Test
  void administratorThatFloodsStatementsExhaustsOnlyItsOwnQuota() throws Exception {
    List<Digest> padding = Stream.generate(this::nonce).limit(500).toList();
    List<Statement> flood =
        IntStream.range(0, 20)
            .mapToObj(
                n ->
                    Statement.sign(
                        SENIOR,
                        Kind.ADMIT,
                        term(SENIOR),
                        n,
                        nonce(),
                        NEWCOMER,
                        Rights.FULL,
                        padding))
            .toList();

    MemberList full = list.with(flood);

    assertThat(full.statements()).hasSize(list.statements().size() + 8);
    assertThatThrownBy(() -> full.admit(SENIOR, NEWCOMER, Rights.FULL, nonce()))
        .hasMessageContaining("reached its limit");
    assertThat(full.remove(SENIOR, NEWCOMER, nonce()).isRemoved(NEWCOMER)).isTrue();
    assertThat(full.remove(JUNIOR, NEWCOMER, nonce()).isRemoved(NEWCOMER)).isTrue();
  }

  @Test
  void appointmentsHaveALimit() throws Exception {
    MemberList growing = list;
    for (int terms = 3; terms < MemberList.MAX_TERMS; terms++) {
      growing = growing.appoint(FIRST, NEWCOMER, nonce());
    }
    MemberList full = growing;

    assertThatThrownBy(() -> full.appoint(FIRST, MEMBER.peerId(), nonce()))
        .hasMessageContaining("reached its limit");
  }

  @Test
  void membershipProofIsAcceptedByAPeerThatKnowsOnlyTheFoundingStatement() throws Exception {
    MemberList early = MemberList.of(list.statements().subList(0, 1));

    assertThat(early.with(list.proofOf(MEMBER.peerId())).members())
        .contains(MEMBER.peerId())
        .doesNotContain(SENIOR.peerId());
    assertThat(list.newsFor(NEWCOMER)).isEmpty();
  }

  /** Machines change their own lists and meet at random, also those that were removed. */
  @Test
  void listsAgreeWhateverTheOrder() {
    Randomised.runs(20).check(this::changeAndMeet);
  }

  @Test
  void delegateNeedsTheSignatureOfAnApplicationAndIsNotListed() throws Exception {
    MemberList application = MemberList.foundForDelegates(FIRST, nonce());
    Statement delegation = application.delegate(FIRST, NEWCOMER);

    assertThat(application.delegateIn(delegation)).contains(NEWCOMER);
    assertThat(application.with(List.of(delegation))).isSameAs(application);
    assertThat(MemberList.foundForDelegates(FIRST, nonce()).delegateIn(delegation)).isEmpty();
    assertThatThrownBy(() -> application.delegateIn(application.delegate(MEMBER, NEWCOMER)))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void changedTypesCannotBeUndoneByShowingTheEarlierAdmission() throws Exception {
    MemberList before = list.admit(FIRST, NEWCOMER, Rights.parse(",bill,render"), nonce());
    MemberList after = before.admit(JUNIOR, NEWCOMER, Rights.parse(",render"), nonce());

    assertThat(after.with(before.proofOf(NEWCOMER)).rightsOf(NEWCOMER))
        .contains(Rights.parse(",render"));
    assertThat(after.admit(FIRST, NEWCOMER, Rights.FULL, nonce()).rightsOf(NEWCOMER))
        .contains(Rights.FULL);
  }

  @Test
  void admissionLimitedToWorkTypesWinsOverAConcurrentOneWithFullRights() throws Exception {
    MemberList full = list.admit(FIRST, NEWCOMER, Rights.FULL, nonce());
    MemberList limited = list.admit(JUNIOR, NEWCOMER, Rights.parse(",render"), nonce());

    assertThat(full.with(limited.statements()).rightsOf(NEWCOMER))
        .contains(Rights.parse(",render"));
  }

  @Test
  void admissionWithoutPermissionForChildJobsWinsOverAConcurrentOneWithIt() throws Exception {
    Rights wide = Rights.parse(",render;children");
    Rights narrow = Rights.parse(",render");
    for (List<Rights> given : List.of(List.of(wide, narrow), List.of(narrow, wide))) {
      MemberList both =
          list.admit(FIRST, NEWCOMER, given.getFirst(), nonce())
              .with(list.admit(JUNIOR, NEWCOMER, given.getLast(), nonce()).statements());

      assertThat(both.rightsOf(NEWCOMER)).contains(narrow);
      assertThat(both.admit(FIRST, NEWCOMER, wide, nonce()).rightsOf(NEWCOMER)).contains(wide);
    }
  }

  @Test
  void administratorCannotBeLimitedOrTurnedIntoAPool() throws Exception {
    MemberList attacked = list.admit(JUNIOR, FIRST.peerId(), Rights.parse("gpus,embed"), nonce());

    assertThat(attacked.rightsOf(FIRST.peerId())).contains(Rights.FULL);
    assertThat(attacked.pools()).isEmpty();
  }

  @Test
  void typesAreCoveredByTheSignature() throws Exception {
    byte[] bytes =
        list.admit(FIRST, NEWCOMER, Rights.parse(",a"), nonce())
            .proofOf(NEWCOMER)
            .getLast()
            .toBytes();
    bytes[bytes.length - 65] = 'b';
    Statement altered = Statement.decode(bytes);

    assertThat(altered.rights).isEqualTo(Rights.parse(",b"));
    assertThatThrownBy(() -> list.with(List.of(altered))).isInstanceOf(MalformedException.class);
  }

  @Test
  void poolProofNeedsTheSecretAndHoldsForOneMachine() throws Exception {
    var ticket = new Invitation.Ticket(list.id(), nonce(), true);
    PeerId pool = ticket.poolKey().peerId();
    MemberList pooled = list.admit(FIRST, pool, Rights.parse("gpus,embed"), nonce());
    Statement proof = MemberList.poolProof(ticket, NEWCOMER);
    Statement forged =
        Statement.sign(
            MEMBER, Kind.DELEGATE, list.id(), 0, proof.nonce, NEWCOMER, Rights.FULL, Set.of());

    assertThat(pooled.poolOf(NEWCOMER, List.of(proof))).contains(pool);
    assertThat(pooled.poolOf(MEMBER.peerId(), List.of(proof))).isEmpty();
    assertThat(pooled.delegateIn(proof)).isEmpty();
    assertThat(pooled.with(List.of(proof))).isSameAs(pooled);
    assertThatThrownBy(() -> pooled.poolOf(NEWCOMER, List.of(forged)))
        .isInstanceOf(MalformedException.class);
  }

  private void changeAndMeet(RandomGenerator random) throws MalformedException {
    List<MemberList> lists = new ArrayList<>(Collections.nCopies(KEYS.size(), list));
    List<Statement> signed = new ArrayList<>();
    for (int step = 0; step < 40; step++) {
      int one = random.nextInt(4);
      int other = random.nextInt(KEYS.size());
      MemberList next = change(lists.get(one), KEYS.get(one), other, random);
      signed.addAll(next.statements());
      lists.set(one, random.nextInt(3) == 0 ? next.with(lists.get(other).statements()) : next);
    }
    List<Statement> inOrder = MemberList.of(signed).statements();
    Collections.shuffle(signed, random);
    assertThat(MemberList.of(signed).statements()).isEqualTo(inOrder);

    for (int step = 0; lists.stream().map(MemberList::statements).distinct().count() > 1; step++) {
      assertThat(step).as("meetings until all agree").isLessThan(10_000);
      int one = random.nextInt(KEYS.size());
      lists.set(one, lists.get(one).with(lists.get(random.nextInt(KEYS.size())).statements()));
    }
    assertThat(lists.getFirst().administrators()).startsWith(FIRST.peerId());
  }

  private MemberList change(MemberList own, KeyPair author, int other, RandomGenerator random) {
    PeerId subject = KEYS.get(other).peerId();
    try {
      return switch (random.nextInt(3)) {
        case 0 -> own.admit(author, subject, Rights.FULL, nonce());
        case 1 -> own.appoint(author, subject, nonce());
        default -> own.remove(author, subject, nonce());
      };
    } catch (MembershipException refused) {
      return own;
    }
  }

  /** Signs what the list would refuse to, in the name of the statement that let the author in. */
  private Statement sign(KeyPair author, Kind kind, PeerId subject) {
    return Statement.sign(author, kind, term(author), 0, nonce(), subject, Rights.FULL, Set.of());
  }

  private Digest term(KeyPair author) {
    return list.proofOf(author.peerId()).getLast().id;
  }

  private Digest nonce() {
    return Digest.of(ByteBuffer.allocate(Integer.BYTES).putInt(nonces++).array());
  }
}
