package io.grapevine.coordination.loop;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MailboxTest {
  private final List<String> ran = new ArrayList<>();

  @Test
  void commandsComeBeforeAttemptsAndTheseBeforeGossip() throws InterruptedException {
    Mailbox mailbox = new Mailbox(10);
    put(mailbox, EventPriority.GOSSIP, "gossip");
    put(mailbox, EventPriority.ATTEMPTS, "attempt");
    put(mailbox, EventPriority.COMMANDS, "command");
    runAll(mailbox);
    assertThat(ran).containsExactly("command", "attempt", "gossip");
  }

  @Test
  void everySixteenthEntryComesFromTheLowestPriority() throws InterruptedException {
    Mailbox mailbox = new Mailbox(100);
    put(mailbox, EventPriority.GOSSIP, "gossip");
    for (int i = 0; i < 40; i++) {
      put(mailbox, EventPriority.ATTEMPTS, "attempt");
    }
    runAll(mailbox);
    assertThat(ran.indexOf("gossip")).isEqualTo(15);
  }

  @Test
  void overloadedMailboxGivesEachPriorityItsShare() throws InterruptedException {
    Mailbox mailbox = new Mailbox(100);
    for (EventPriority lane : EventPriority.values()) {
      for (int i = 0; i < 100; i++) {
        put(mailbox, lane, lane.name());
      }
    }

    runAll(mailbox);

    assertThat(ran.subList(0, 32).stream().collect(groupingBy(lane -> lane, counting())))
        .isEqualTo(Map.of("COMMANDS", 22L, "ATTEMPTS", 8L, "GOSSIP", 2L));
  }

  @Test
  void fullMailboxRefusesAllButCommands() {
    Mailbox mailbox = new Mailbox(2);
    assertThat(put(mailbox, EventPriority.GOSSIP, "1")).isTrue();
    assertThat(put(mailbox, EventPriority.GOSSIP, "2")).isTrue();
    assertThat(put(mailbox, EventPriority.GOSSIP, "3")).isFalse();
    assertThat(put(mailbox, EventPriority.ATTEMPTS, "4")).isTrue();
    for (int i = 0; i < 5; i++) {
      assertThat(put(mailbox, EventPriority.COMMANDS, "5")).isTrue();
    }
    assertThat(mailbox.size()).isEqualTo(8);
  }

  @Test
  void closedMailboxReturnsItsEntriesAndRefusesNewOnes() throws InterruptedException {
    Mailbox mailbox = new Mailbox(2);
    put(mailbox, EventPriority.COMMANDS, "before");
    mailbox.close();
    assertThat(put(mailbox, EventPriority.COMMANDS, "after")).isFalse();
    runAll(mailbox);
    assertThat(ran).containsExactly("before");
  }

  private boolean put(Mailbox mailbox, EventPriority lane, String name) {
    return mailbox.offer(lane, () -> ran.add(name));
  }

  private static void runAll(Mailbox mailbox) throws InterruptedException {
    Runnable entry = mailbox.take(0);
    while (entry != null) {
      entry.run();
      entry = mailbox.take(0);
    }
  }
}
