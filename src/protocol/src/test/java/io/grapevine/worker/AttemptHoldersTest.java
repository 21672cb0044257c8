package io.grapevine.worker;

import static io.grapevine.testing.JobSamples.TOKEN;
import static io.grapevine.testing.JobSamples.peer;
import static io.grapevine.worker.AttemptHolders.Verdict.HOLDER;
import static io.grapevine.worker.AttemptHolders.Verdict.REFUSED;
import static io.grapevine.worker.AttemptHolders.Verdict.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.libp2p.peer.PeerId;
import org.junit.jupiter.api.Test;

class AttemptHoldersTest {
  private static final Assignment ATTEMPT = WorkerFixture.former(1);
  private static final PeerId FIRST = ATTEMPT.requester();
  private static final PeerId SECOND = peer(2);
  private static final PeerId THIRD = peer(3);

  private final AttemptHolders holders = new AttemptHolders();

  @Test
  void successorAttachesWithAHigherNumber() {
    assertThat(present(FIRST, 0)).isEqualTo(HOLDER);
    assertThat(present(SECOND, 1)).isEqualTo(HOLDER);
    assertThat(holders.of(ATTEMPT)).isEqualTo(SECOND);
    assertThat(present(SECOND, 1)).as("it reconnects").isEqualTo(HOLDER);
    assertThat(present(FIRST, 2)).as("the job has come back").isEqualTo(HOLDER);
  }

  @Test
  void lowerOrEqualNumberIsRefused() {
    present(FIRST, 0);
    present(SECOND, 1);
    assertThat(present(FIRST, 0)).isEqualTo(REFUSED);
    assertThat(present(THIRD, 1)).isEqualTo(REFUSED);
    assertThat(holders.of(ATTEMPT)).isEqualTo(SECOND);
  }

  @Test
  void lateAwardOfTheHolderDoesNotLowerTheNumber() {
    present(FIRST, 0);
    present(SECOND, 1);
    present(FIRST, 2);
    present(FIRST, 0);
    assertThat(present(SECOND, 1)).isEqualTo(REFUSED);
  }

  @Test
  void wrongTokenIsRefused() {
    present(FIRST, 0);
    var guess = new AwardCredential(FIRST, new AwardToken(TOKEN.high(), TOKEN.low() + 1), 9);
    assertThat(holders.present(ATTEMPT, SECOND, guess)).isEqualTo(REFUSED);
    assertThat(holders.of(ATTEMPT)).isEqualTo(FIRST);
    assertThat(present(SECOND, 1)).as("the guess has not raised the number").isEqualTo(HOLDER);
  }

  @Test
  void unknownAwardMakesNoSuccessorItsHolder() {
    assertThat(present(SECOND, 1)).isEqualTo(UNKNOWN);
    assertThat(holders.of(ATTEMPT)).isEqualTo(FIRST);
  }

  @Test
  void holderIsRememberedWithoutAStreamUntilTheAttemptIsSettled() {
    present(FIRST, 0);
    holders.left(ATTEMPT, false);
    assertThat(present(SECOND, 1)).isEqualTo(HOLDER);
    holders.left(ATTEMPT, false);
    assertThat(present(FIRST, 0)).isEqualTo(REFUSED);
    present(SECOND, 1);
    holders.left(ATTEMPT, true);
    assertThat(present(THIRD, 2)).isEqualTo(UNKNOWN);
  }

  private AttemptHolders.Verdict present(PeerId requester, int takeOver) {
    return holders.present(ATTEMPT, requester, new AwardCredential(FIRST, TOKEN, takeOver));
  }
}
