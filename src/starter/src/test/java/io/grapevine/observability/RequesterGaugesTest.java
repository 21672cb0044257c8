package io.grapevine.observability;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.JobId;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequesterGaugesTest {
  private static final WorkType MAIL = new WorkType("mail");
  private static final PeerId POOL = Peers.numbered(9);

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final FakeCoordinationService service = new FakeCoordinationService();
  private final Map<WorkType, Queues.State> queues = new HashMap<>();
  private final Map<PeerId, Rights> rights = new HashMap<>();
  private final RequesterGauges gauges =
      new RequesterGauges(
          new JobMeters(registry, Peers.SELF, "store", Set.of()), service, () -> queues, members());

  @Test
  void queueGaugesFollowTheirRowAndReturnToZero() {
    queues.put(MAIL, queue(true));
    refresh();
    assertThat(ofQueue("mail")).containsExactly(1, 60, 3, 4, 1);

    queues.clear();
    refresh();
    assertThat(ofQueue("mail")).containsOnly(0);
  }

  @Test
  void gaugesAreCappedForUnknownTypesButNotForPooledServedOrPausedTypes() {
    for (int i = 0; i < JobMeters.MAX_OTHER_TYPES + 2; i++) {
      queues.put(new WorkType("made-up-" + i), queue(false));
    }
    refresh();
    rights.put(POOL, new Rights(List.of(new WorkType("late")), "spot", false));
    queues.put(new WorkType("held"), queue(true));
    know(1, Map.of());
    refresh();

    assertThat(ofQueue("other")).containsExactly(2, 60, 6, 8, 0);
    assertThat(registry.getMeters()).noneMatch(it -> "late".equals(it.getId().getTag("type")));
    assertThat(value("queue.paused", "type", "held")).isOne();
    assertThat(value("workers", "type", "mail")).isOne();
    queues.put(new WorkType("late"), queue(false));
    refresh();
    refresh(); // Workers are counted before the queues are read.
    assertThat(ofQueue("late")).containsExactly(1, 60, 3, 4, 0);
    assertThat(value("workers", "type", "late")).isZero();
    assertThat(
            registry
                .find("grapevine.jobs.finished")
                .tags("type", "late", "outcome", "failed")
                .counters())
        .isNotEmpty();
  }

  @Test
  void machinesOfAPoolAreSummedAndVanishWhenTheyLeave() {
    rights.put(Peers.numbered(1), new Rights(List.of(MAIL), "spot", false));
    know(1, Map.of());
    know(2, Map.of("pool", "spot"));
    know(3, Map.of());
    service.quarantine(new Quarantine(Peers.numbered(2), MAIL, JobId.at(1, 2, 3), "broken"));
    refresh();

    assertThat(value("machine.slots", "machine", "spot")).isEqualTo(8);
    assertThat(value("machine.running", "machine", "box-3")).isOne();
    assertThat(value("machines", "machine", "spot", "state", "ready")).isOne();
    assertThat(value("machines", "machine", "spot", "state", "failing")).isOne();
    assertThat(value("machines", "machine", "box-3", "state", "failing")).isZero();
    assertThat(value("machine.versions", "machine", "spot", "code", "v1")).isOne();

    service.reset();
    refresh();
    assertThat(registry.find("grapevine.machines").gauges()).isEmpty();
    assertThat(registry.find("grapevine.machine.versions").gauges()).isEmpty();
  }

  private void refresh() {
    var _ = gauges.run();
  }

  private void know(int number, Map<String, String> attributes) {
    var said =
        JobSamples.announcement(
            Peers.numbered(number),
            "box-" + number,
            new TreeSet<>(Set.of(MAIL)),
            new Load(1, 0, 4, 0, 0),
            "1",
            Attributes.of(attributes));
    service.know(
        new KnownPeer(
            JobSamples.withCode(said, new Announcement.Code("v" + number, null)),
            Instant.EPOCH,
            false));
  }

  private static Queues.State queue(boolean isPaused) {
    return new Queues.State(
        1, Duration.ofMinutes(1), 2, 3, 4, isPaused, null, 0, Queues.Defaults.NONE);
  }

  private Stream<Integer> ofQueue(String type) {
    return Stream.of(
            "jobs.waiting",
            "jobs.waiting.oldest.seconds",
            "jobs.running",
            "jobs.dead",
            "queue.paused")
        .map(name -> value(name, "type", type, "store", "store"));
  }

  private int value(String name, String... tags) {
    return (int) registry.get("grapevine." + name).tags(tags).gauge().value();
  }

  /** Answers only {@code pools} and {@code rightsOf}. */
  private NetworkMembers members() {
    return (NetworkMembers)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {NetworkMembers.class},
            (_, _, peer) -> peer == null ? Set.of(POOL) : Optional.ofNullable(rights.get(peer[0])));
  }
}
