package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.FanOut;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobStatus;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.client.WorkException;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.job.Job;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.Membership;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.storage.backend.TestSupport;
import io.grapevine.storage.sql.TestPostgres;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.ConfigurableApplicationContext;

/** Applications that replace each other, share a database, or have a remote worker. */
@Tag("slow")
class DeploymentTest {
  private final TestApplications applications = new TestApplications();
  @TempDir private Path data;

  static class OldVersion {
    final CountDownLatch hasStarted = new CountDownLatch(1);

    @JobHandler("day")
    void day(DayOfWeek day) {}

    @JobHandler(value = "leap", cron = "0 3 29 2 *")
    void leap() {}

    @JobHandler("long")
    void runUntilInterrupted() throws InterruptedException {
      hasStarted.countDown();
      new CountDownLatch(1).await();
    }
  }

  static class NewVersion {
    @JobHandler("day")
    String day(String day) {
      return day;
    }

    @JobHandler("long")
    int finish(JobContext job) {
      return job.attempt();
    }

    @JobHandler("broken")
    void broken() {
      throw WorkException.permanent("no paper");
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void unreadablePayloadWaitsForTheNextVersion() throws Exception {
    var old = start("a", OldVersion.class);
    Duration hour = Duration.ofHours(1);
    JobId id = jobs(old).job("day", "HOLIDAY").backoff(hour, hour).submit();
    JobInfo waiting =
        await()
            .atMost(PATIENCE)
            .until(
                () -> jobs(old).find(id).orElseThrow(), job -> job.status() == JobStatus.SCHEDULED);
    assertThat(waiting.attempts().getFirst().detail()).contains("cannot read the payload");
    old.close();

    var next = start("a", NewVersion.class);
    TestSupport.makeScheduledJobsDue(next.getBean(Peer.class).backend());

    assertThat(jobs(next).await(id, PATIENCE).as(String.class)).isEqualTo("HOLIDAY");
  }

  @Test
  void attemptThatAShutdownInterruptsIsNotCounted() throws Exception {
    var old = start("a", OldVersion.class);
    JobId id = jobs(old).job("long", null).maxAttempts(1).submit();
    await().atMost(PATIENCE).until(() -> old.getBean(OldVersion.class).hasStarted.getCount() == 0);
    old.close();

    assertThat(jobs(start("a", NewVersion.class)).await(id, PATIENCE).as(Integer.class))
        .isEqualTo(2);
  }

  @Test
  void scheduleIsDeletedOnceNoInstanceDeclaresIt() {
    String store = "grapevine.storage.url=" + TestPostgres.freshUrl();
    var old = start("a", OldVersion.class, store);
    jobs(old).job("echo", 1).schedule("manual", "0 3 29 2 *", ZoneOffset.UTC);
    JobClient next = jobs(start("b", NewVersion.class, store));
    assertThat(next.schedules()).map(ScheduleInfo::name).containsExactly("leap", "manual");

    old.close();

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThat(next.schedules()).map(ScheduleInfo::name).containsExactly("manual"));
  }

  @Test
  void storeRefusesAnApplicationWithAnotherSchemaUnlessItIsNamed() {
    String production = "database.url=" + TestPostgres.freshUrl();
    String staging = production + "&currentSchema=staging";
    JobId id = jobs(start("a", WithDatabase.class, production)).submit("unserved", 1);

    assertThatThrownBy(() -> start("b", WithDatabase.class, staging))
        .hasMessageContainingAll("public", "staging", "grapevine.storage.schema");
    assertThat(
            jobs(start("b", WithDatabase.class, staging, "grapevine.storage.schema=grapevine"))
                .find(id))
        .isPresent();
  }

  @Test
  void remoteWorkerGetsOnlyTheListedTypesAndGivesNoJobs() throws Exception {
    var application = start("a", OnlyHere.class);
    JobClient jobs = jobs(application);
    var worker =
        start(
            "b",
            NewVersion.class,
            "grapevine.network.invitation=" + invitation(application),
            "grapevine.roles=requester,worker");
    JobClient remote = jobs(worker);
    assertThat(jobs.await(jobs.submit("day", "remote"), PATIENCE).as(String.class))
        .isEqualTo("remote");

    JobId broken = jobs.submit("broken", null);
    JobId unlisted = jobs.job("long", null).timeout(Duration.ofSeconds(3)).submit();
    JobId ofGuest = remote.job("private", null).timeout(Duration.ofSeconds(3)).submit();

    assertThat(attemptsOfDead(jobs, broken).getFirst().stackTrace().orElseThrow())
        .contains("NewVersion.broken");
    assertThat(attemptsOfDead(jobs, unlisted)).isEmpty();
    assertThat(attemptsOfDead(remote, ofGuest)).isEmpty();
    Peer peer = application.getBean(Peer.class);
    Peer guest = worker.getBean(Peer.class);
    var outcome = guest.store().find(ClientViews.internal(ofGuest)).map(Job::outcome).orElseThrow();
    assertThat(peer.limits().permissions().isRestricted(outcome.requester())).isTrue();
    assertThat(peer.ledger().find(outcome.requester(), outcome.job())).isEmpty();
  }

  @Test
  void invitedApplicationIsOnlyAWorkerAlsoWhenItRestartsWithoutTheInvitation() throws Exception {
    String invitation = "grapevine.network.invitation=" + invitation(start("a", OnlyHere.class));

    for (String[] settings : new String[][] {{invitation}, {}}) {
      try (var worker = start("b", NewVersion.class, settings)) {
        assertThatThrownBy(() -> jobs(worker).submit("private", null))
            .hasMessageContainingAll("only a worker", "grapevine.roles");
      }
    }
  }

  record Splitter(JobClient jobs) {
    @JobHandler("split")
    FanOut split() {
      return FanOut.of(List.of(jobs.job("private", null)));
    }
  }

  @Test
  void remoteWorkerReturnsChildrenOnlyOnceItIsAllowedTo() throws Exception {
    var application = start("a", OnlyHere.class);
    Membership members = application.getBean(Membership.class);
    JobClient jobs = jobs(application);
    Rights rights = Rights.parse(",split,private");
    var worker =
        start(
            "b", Splitter.class, "grapevine.network.invitation=" + members.invite(rights).toLine());

    JobId refused = jobs.job("split", null).maxAttempts(1).submit();
    assertThat(attemptsOfDead(jobs, refused).getFirst().detail())
        .contains(
            "invitation does not allow it to return children",
            "grapevine allow %s --children private split"
                .formatted(worker.getBean(Peer.class).peerId()));
    assertThat(application.getBean(OnlyHere.class).hasRun).isFalse();

    members.setTypes(worker.getBean(Peer.class).peerId(), rights.types(), true);
    jobs.await(jobs.submit("split", null), PATIENCE);
    assertThat(application.getBean(OnlyHere.class).hasRun).isTrue();
  }

  @Test
  void poolOfAnApplicationAdmitsOneWorkerAfterAnother() throws Exception {
    var application = start("a", OnlyHere.class);
    Membership members = application.getBean(Membership.class);
    JobClient jobs = jobs(application);
    assertThatThrownBy(() -> members.invite(Rights.FULL))
        .hasMessageContaining("Specify the worker's work types");
    String line = members.invite(Rights.parse("gpus,day")).toLine();

    for (String name : List.of("b", "c")) {
      try (var _ = start(name, NewVersion.class, "grapevine.network.invitation=" + line)) {
        assertThat(jobs.await(jobs.submit("day", name), PATIENCE).as(String.class)).isEqualTo(name);
      }
    }
  }

  @Test
  void peerWithTheKeyFileIsAFullMember() throws Exception {
    String key = "grapevine.network.key-file=" + data.resolve("swarm.key");
    var application = start("a", OnlyHere.class, key);
    Peer peer = application.getBean(Peer.class);
    var other =
        start(
            "b",
            NewVersion.class,
            key,
            "grapevine.network.bootstrap=" + peer.addresses().getFirst());
    await().atMost(PATIENCE).until(() -> peer.coordination().workers().size() == 2);

    JobId ofApplication = jobs(application).submit("day", "far");
    jobs(other).await(jobs(other).submit("private", null), PATIENCE);

    assertThat(jobs(application).await(ofApplication, PATIENCE).as(String.class)).isEqualTo("far");
    assertThat(application.getBean(OnlyHere.class).hasRun).isTrue();
  }

  @Test
  void invitationWorksOnceAtAnyInstanceAndARemovalHoldsForAll() throws Exception {
    String[] shared = {"grapevine.storage.url=" + TestPostgres.freshUrl()};
    var first = start("a", OnlyHere.class, shared);
    var second = start("b", OnlyHere.class, shared);
    String invitation = "grapevine.network.invitation=" + invitation(first);
    Peer other = second.getBean(Peer.class);
    start(
            "w",
            NewVersion.class,
            invitation,
            "grapevine.network.bootstrap=" + other.addresses().getFirst())
        .close();
    assertThatThrownBy(() -> start("x", NewVersion.class, invitation))
        .hasMessageContaining("already been used");

    var worker = start("w", NewVersion.class, invitation);
    for (JobClient jobs : List.of(jobs(first), jobs(second))) {
      assertThat(jobs.await(jobs.submit("day", "far"), PATIENCE).as(String.class)).isEqualTo("far");
    }
    PeerId id = worker.getBean(Peer.class).peerId();
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> assertThat(first.getBean(Membership.class).members()).containsExactly(id));

    first.getBean(Membership.class).remove(id);

    await().atMost(PATIENCE).until(() -> !second.getBean(Membership.class).isMember(id));
    await().atMost(PATIENCE).until(() -> !other.host().isConnected(id));
  }

  @Test
  void openNetworkStopsTheStart() {
    assertThatThrownBy(() -> start("a", OnlyHere.class, "grapevine.network.open=true"))
        .hasMessageContaining("cannot use grapevine.network.open");
  }

  @Test
  void workerInstanceWithoutARouteSchedulesAndClaimsTheJobsOfAWebInstance() throws Exception {
    String store = "grapevine.storage.url=" + TestPostgres.freshUrl();
    var web = start("a", OldVersion.class, store, "grapevine.roles=requester");
    Peer peer = web.getBean(Peer.class);
    JobId waiting = jobs(web).submit("day", "MONDAY");
    var worker =
        start(
            "b",
            NewVersion.class,
            store,
            "grapevine.roles=worker",
            "grapevine.network.access.denied-networks=127.0.0.0/8");

    assertThat(jobs(web).await(waiting, PATIENCE).as(String.class)).isEqualTo("MONDAY");
    assertThat(worker.getBean(Peer.class).host().isConnected(peer.peerId())).isFalse();
    web.close();
    jobs(worker).await(jobs(worker).submit("day", "own"), PATIENCE);
    jobs(worker).job("long", null).schedule("often", "* * * * * *", ZoneOffset.UTC);
    await()
        .atMost(PATIENCE)
        .until(() -> jobs(worker).select().type("long").stream().findAny().isPresent());
  }

  @Test
  void removedSettingStopsTheApplicationUnlessItHasItsOldDefault() {
    String setting = "grapevine.worker.allowed-requesters";

    assertThatThrownBy(() -> start("a", NewVersion.class, setting + "[0]=ada@12D3KooW"))
        .rootCause()
        .hasMessageStartingWith(setting + " has been removed.");
    assertThat(start("a", NewVersion.class, setting + "=${UNSET:}").isRunning()).isTrue();
  }

  @Test
  void renamedApplicationHasItsScheduleOnceAndStillPaused() {
    try (var old = start("a", OldVersion.class, "spring.application.name=shop")) {
      jobs(old).setSchedulePaused("leap", true);
    }

    var renamed = start("a", OldVersion.class, "spring.application.name=store");

    assertThat(renamed.getBean(Peer.class).schedules().list(null, new Schedule.Id("", ""), 10))
        .singleElement()
        .matches(Schedule::isPaused);
  }

  record Farewell(JobClient jobs) implements DisposableBean {
    @Override
    public void destroy() {
      jobs.submit("farewell", 1);
      jobs.submitAll(List.of(jobs.job("farewell", 2), jobs.job("farewell", 3)));
    }
  }

  @Test
  void beanCanSubmitUntilItIsDestroyed() {
    start("a", Farewell.class).close();

    assertThat(jobs(start("a", OnlyHere.class)).select().type("farewell").stream()).hasSize(3);
  }

  static class OnlyHere {
    volatile boolean hasRun;

    @JobHandler("private")
    void run() {
      hasRun = true;
    }
  }

  @Test
  void damagedInvitationStopsTheStartAndIsNotShown() {
    assertThatThrownBy(
            () -> start("a", NewVersion.class, "grapevine.network.invitation=grapevine-hush"))
        .hasMessageContaining("invitation is damaged")
        .hasMessageNotContaining("hush");
  }

  private static List<JobInfo.Attempt> attemptsOfDead(JobClient jobs, JobId id) {
    assertThatThrownBy(() -> jobs.await(id, PATIENCE)).isInstanceOf(JobFailedException.class);
    return jobs.find(id).orElseThrow().attempts();
  }

  private static String invitation(ConfigurableApplicationContext application) throws Exception {
    return application.getBean(Membership.class).invite(Rights.parse(",day,broken")).toLine();
  }

  private ConfigurableApplicationContext start(String folder, Class<?> bean, String... further) {
    List<String> settings = new ArrayList<>(TestApplications.instance(data.resolve(folder), ""));
    settings.addAll(List.of(further));
    return applications.start(settings, bean);
  }

  private static JobClient jobs(ConfigurableApplicationContext context) {
    return context.getBean(JobClient.class);
  }
}
