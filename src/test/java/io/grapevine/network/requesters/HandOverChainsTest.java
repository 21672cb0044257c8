package io.grapevine.network.requesters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grapevine.job.JobId;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.network.membership.Membership;
import io.grapevine.network.wire.RequesterCodec;
import io.grapevine.storage.jobs.JournalConfig;
import io.grapevine.storage.jobs.SqlJobJournal;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class HandOverChainsTest {
  private final KeyPair origin = KeyPair.generate(new SecureRandom());
  private final KeyPair successor = KeyPair.generate(new SecureRandom());
  private final KeyPair third = KeyPair.generate(new SecureRandom());
  private final JobId job = JobId.of(origin.peerId(), 1, 0, 0);
  private final Database database = Database.open(DatabaseConfig.of(Database.MEMORY));
  private final SqlJobJournal journal =
      SqlJobJournal.open(
          database,
          third.peerId(),
          new JournalConfig(Duration.ofDays(1), 1, 1, Duration.ofMinutes(1)),
          InstantSource.system());
  private final HandOverChains chains = open();

  private HandOverChains open() {
    return new HandOverChains(
        third.peerId(), Membership.unlisted(third, List.of()), journal.handOvers());
  }

  @AfterEach
  void close() {
    journal.close();
    database.close();
  }

  private static ByteString statement(KeyPair signer, KeyPair named, @Nullable JobId only) {
    return ByteString.copyFrom(RequesterCodec.sign(signer, named.peerId(), only).signed().array());
  }

  @Test
  void chainOfStatementsLeadsToEachSuccessorAlsoAfterARestart() throws Exception {
    chains.learn(
        List.of(
            statement(successor, third, null),
            statement(origin, successor, null),
            statement(third, origin, null)));
    assertThat(open().ofJob(job, job)).containsExactly(successor.peerId(), third.peerId());
  }

  @Test
  void memberCannotNameItselfAsASuccessor() throws Exception {
    chains.learn(List.of(statement(successor, successor, job), statement(successor, origin, null)));
    assertThat(chains.mayHave(successor.peerId(), job, job)).isFalse();
    byte[] forged = statement(origin, successor, null).toByteArray();
    forged[forged.length - 1] ^= 1;
    assertThatThrownBy(() -> chains.learn(List.of(ByteString.copyFrom(forged))))
        .isInstanceOf(MalformedException.class);
  }

  @Test
  void successorOfOneJobGetsNoOther() throws Exception {
    chains.learn(List.of(statement(origin, successor, job)));
    JobId other = JobId.of(origin.peerId(), 2, 0, 0);
    assertThat(chains.mayHave(successor.peerId(), job, job)).isTrue();
    assertThat(chains.mayHave(successor.peerId(), other, other)).isFalse();
  }
}
