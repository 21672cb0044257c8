package io.grapevine.browser;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.Content;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.WorkType;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.membership.Invitation;
import io.grapevine.membership.NetworkMembers;
import io.grapevine.membership.Rights;
import io.grapevine.network.membership.JoinClient;
import io.grapevine.network.membership.MembershipFile;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * The web UI at {@code /} in a real browser, in front of whole peers. With {@code
 * -Dscreenshots.renew=true} it makes the pictures of the README anew.
 */
class PageIT extends PageFixture {
  /** With the jobs of the other tests, fewer than the 10 000 that a temporary store keeps. */
  private static final int MANY = 9_900;

  @Test
  @Tag("slow")
  void jobOfTheFormShowsItsResult() {
    browser.open(page("laptop") + "#/new?type=echo");

    browser.fill("delay", "PT0.2S");
    browser.fill("More", "{\"pi\": 3.14159265358979323846}");
    browser.click("Options");
    browser.fill("Labels", "team=search");
    browser.click("Submit");

    browser.see("Succeeded after");
    browser.see("\"pi\": 3.14159265358979323846");
    browser.see("team=search");
  }

  @Test
  void wrongPayloadIsExplainedAtItsField() {
    browser.open(page("laptop") + "#/new?type=echo");

    browser.fill("delay", "soon");
    browser.click("Submit");

    browser.see("must be an ISO 8601 duration");
    assertThat(browser.script("return document.activeElement.id")).isEqualTo("field-delay");
  }

  @Test
  void failOverIsShownAsItHappens() {
    warmUpForPictures();
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/new?type=transcribe");
    browser.fill("Payload", "{\"file\": \"episode-12.mp3\"}");
    browser.click("Submit");
    browser.see("is working on it");
    String first = browser.textOf(".attempt[data-tone=now] a");

    peer(first).getBean(Peer.class).host().close();

    browser.see(first + " was lost");
    browser.see("is working on it");
    gate.countDown();
    browser.see("Succeeded after");
    browser.click("The six steps of the protocol");
    browser.see("Fail-over.");
    browser.see("Chosen ");
    browser.see("Good morning");
    assertThat(
            browser.script("return document.querySelector('.steps [data-tone=bad] time').dateTime"))
        .isEqualTo(
            browser.script(
                """
                return fetch('api/v1' + location.hash.slice(1))
                  .then(answer => answer.json()).then(job => job.attempts[0].endedAt)
                """));
    photograph("job", 1200, 1390);
    restart(first);
  }

  @Test
  void stepsCountMachinesAndShowTheRecordedChoice() {
    browser.open(page("laptop"));

    String text =
        browser.script(
            """
            return import(new URL('page/timeline.js', document.baseURI)).then(({ steps }) => {
              const at = new Date().toISOString();
              const event = (kind, worker, more) => ({ kind, at, worker, workerName: worker, ...more });
              return steps({ submittedAt: at, attempts: [] }, [
                event('BID_RECEIVED', 'one', { slots: 1 }),
                event('BID_RECEIVED', 'one', { slots: 2 }),
                event('BID_REFUSED', 'one', { reason: 'BUSY' }),
                event('BID_REFUSED', 'two', { reason: 'BUSY' }),
                event('AWARDED', 'one', { choice: 'LEAST_WORK' }),
              ]).map(step => step.textContent).join();
            })
            """);

    assertThat(text)
        .contains("1 machine bid, 1 machine refused", "it had done the least work")
        .containsOnlyOnce("one: ");
  }

  @Test
  void workerWithoutOutcomesShowsNoTotalOfTheNetwork() {
    start("shed", 0, "worker");
    browser.open(page("shed"));

    browser.see("0 dead");
    assertThat(browser.text()).doesNotContain("jobs done");

    peer("shed").close();
    PEERS.remove("shed");
  }

  @Test
  void machineIsOffDutyOutsideItsHours() {
    LocalTime later = LocalTime.now(ZoneId.systemDefault()).plusHours(2);
    String hours = "%tR-%tR".formatted(later, later.plusHours(1));
    start("night-owl", 0, "requester,worker", "--grapevine.worker.hours=" + hours);
    browser.open(page("night-owl"));

    browser.see("Off duty");

    peer("night-owl").close();
    PEERS.remove("night-owl");
  }

  @Test
  void machinesLinkToTheirJobs() {
    gate = new CountDownLatch(1);
    awaitMachines();
    browser.open(page("laptop"));
    for (String machine : List.of("studio", "garage-pc", "attic-nas")) {
      submit("transcribe", machine);
    }
    submit("summarise", "garage-pc");

    browser.see("2 jobs running");
    browser.see("4 running jobs");
    browser.see("summarise episode-12.mp3");
    browser.see("on average");
    browser.see("Timeline");
    browser.see("Status Job Machine Waited Worked Submitted");
    photograph("machines", 1200, 750);
    browser.click("summarise episode-12.mp3");
    browser.see("is working on it");
    browser.see("Only at garage-pc");
    gate.countDown();
    browser.see("Succeeded after");
  }

  @Test
  void scheduledJobIsCountedAndCanBeCancelledAndRetried() {
    browser.open(page("laptop"));
    callApi("POST", "jobs", "{type: 'echo', payload: 1, delay: '2h', labels: {name: 'reminder'}}");
    browser.click("1 scheduled");
    browser.see("Scheduled");
    browser.clickOn(".row.job");
    browser.see("Scheduled for");

    browser.click("Cancel");
    browser.see("Cancelled after");
    browser.click("Retry");

    browser.see("Retry of");
    browser.see("Scheduled for");
    browser.click("Cancel");
    browser.see("Cancelled after");
    browser.back();
    browser.see("Retried by");
  }

  @Test
  void retryPointsToTheSuccessorsThatItLeavesCancelled() {
    browser.open(page("laptop"));
    String first = callApi("POST", "jobs", "{type: 'echo', payload: 1, delay: '2h'}");
    String successor =
        callApi(
            "POST",
            "jobs",
            "{type: 'echo', payload: 2, after: ['%s'], labels: {name: 'shipment'}}"
                .formatted(first));
    callApi("POST", "jobs/" + first + "/cancel", "undefined");
    browser.open(page("laptop") + "#/jobs/" + successor);
    browser.see("Cancelled after");
    String retry = callApi("POST", "jobs/" + first + "/retry", "undefined");

    browser.open(page("laptop") + "#/jobs/" + retry);
    browser.see("A retry does not repeat the jobs that were cancelled");
    browser.click("Select and retry them");

    browser.see("shipment");
    assertThat(browser.address()).contains("after=" + first);
    callApi("POST", "jobs/" + retry + "/cancel", "undefined");
  }

  @Test
  void jobInABackoffIsListedAsRetryingAndCanRunNow() {
    browser.open(page("laptop"));
    String job = "{type: 'echo', payload: {failFirst: 1}, backoff: {initial: '1h'}}";
    callApi("POST", "jobs", job);
    browser.click("Jobs");
    browser.click("Retrying");
    browser.see("Retrying in ");
    String error = browser.textOf(".job .danger");
    browser.clickOn(".row.job");

    browser.see("Next attempt");
    browser.click("The six steps of the protocol");
    browser.see("Backoff until");
    assertThat(browser.text()).containsOnlyOnce(error);
    browser.click("Retry now");
    browser.see("Succeeded after");
  }

  @Test
  void jobLinksToTheJobsBeforeAndAfterItAndCanBeDeleted() {
    browser.open(page("laptop"));
    String first = callApi("POST", "jobs", "{type: 'echo', payload: 1, labels: {name: 'pick'}}");
    callApi(
        "POST",
        "jobs",
        "{type: 'echo', payloadFrom: '%s', labels: {name: 'press'}}".formatted(first));
    browser.open(page("laptop") + "#/jobs/" + first);

    browser.see("After this job Succeeded echo press");
    browser.click("echo press");
    browser.see("Before this job Succeeded echo pick");
    browser.script("window.confirm = () => true");
    browser.click("Delete");

    browser.see("New job");
    browser.see("echo pick");
    assertThat(browser.text()).doesNotContain("echo press");
    browser.reload();
  }

  @Test
  void refusedJobCountsAsDead() {
    browser.open(page("studio"));
    callApi("POST", "jobs", "{type: 'ehco', payload: 1}");
    callApi("POST", "jobs", "{type: 'ehco', payload: 1, timeout: '1s'}");

    browser.see("1 waiting 0 scheduled 1 dead");
    browser.click("1 dead");
    browser.see("ehco");
  }

  @Test
  void scheduleIsListedWithItsNextRun() {
    browser.open(page("laptop"));
    callApi("PUT", "schedules/new-year", "{cron: '0 3 1 1 *', job: {type: 'echo', payload: 1}}");

    browser.click("Schedules");

    browser.see("new-year echo 0 3 1 1 * UTC");
    assertThat(browser.script("return document.querySelector('td time').dateTime"))
        .endsWith("-01-01T03:00:00Z");

    callApi("PUT", "schedules/new-year", "{every: '90m', job: {type: 'echo', payload: 1}}");
    browser.see("new-year echo Every 1 h 30 min");
  }

  @Test
  void scheduleIsPausedAndRunAndItsJobRunsAgain() {
    browser.open(page("laptop") + "#/schedules");
    String schedule = "{cron: '0 3 2 1 *', zone: 'Asia/Tokyo', job: {type: 'echo', payload: 1}}";
    callApi("PUT", "schedules/yearly-report", schedule);
    String row = "[data-key^=yearly-report] ";
    assertThat(browser.textOf(row + "time")).contains("3:00:00", "GMT+9");

    browser.clickOn(row + "button");
    browser.see("Asia/Tokyo Paused");
    browser.clickOn(row + "button + button");
    browser.see("Paused Succeeded");

    browser.click("Succeeded");
    browser.see("schedule=yearly-report");
    browser.click("Edit a copy");
    browser.click("Submit");
    browser.seeNo("schedule=yearly-report");
    browser.see("Succeeded after");
  }

  @Test
  void pausedQueueHoldsItsJobUntilItIsResumed() {
    browser.open(page("studio") + "#/queues");
    callApi("PUT", "queues/summarise", "{rateLimit: {jobs: 100, per: '1m'}}");

    browser.clickOn("[data-key=summarise] button");
    browser.see("summarise Paused");
    callApi("POST", "jobs", "{type: 'summarise', payload: 1}");

    browser.see("summarise Paused 1 0 0 0");
    browser.see("100 per 1m");
    browser.script("window.prompt = () => '7'");
    browser.clickOn("[data-key=summarise] button:last-child");
    browser.see("100 per 1m 7");
    browser.click("Resume");
    browser.see("summarise 0 0 0 0");
    browser.see("1 succeeded, 0 failed");
    browser.textOf("[data-key=summarise] .chart i");
    browser.open(page("studio") + "#/rewards");
    browser.see(" 1 7 12D3Koo");
    browser.see("Total");
    browser.select(".filters select", YearMonth.now(ZoneOffset.UTC).minusYears(1).toString());
    browser.see("Nothing was earned");
  }

  @Test
  void deadJobsAreRetriedOrDeletedByTheirErrorOrTheirQueue() {
    browser.open(page("attic-nas") + "#/queues");
    String labels = "labels: {customer: 'the-vineyard-on-the-southern-slope', order: '2031-0042'}";
    for (String payload : List.of("failure: 'permanent'", "failure: 'permanent'", "failFirst: 1")) {
      callApi(
          "POST",
          "jobs",
          "{type: 'echo', maxAttempts: 1, payload: {%s}, %s}".formatted(payload, labels));
    }
    browser.see("echo 0 0 0 3");
    browser.clickOn("[data-key=echo] a.danger");
    browser.see("Dead 3");
    browser.see("1 × echo");
    assertThat(browser.textOf(".groups")).doesNotContain("at worker");
    browser.see("order=2031-0042");
    assertThat(
            browser.script(
                "const it = document.querySelector('.job .notes');"
                    + " return it.scrollWidth - it.clientWidth"))
        .isEqualTo("0");

    browser.click("Retry 2 jobs");
    browser.see("Retried 2 jobs.");

    // The retries fail too.
    browser.reload();
    browser.see("2 × echo");
    browser.click("Queues");
    browser.script("window.confirm = () => true");
    browser.clickOn("[data-key=echo] button + button");
    browser.see("Retried 3 jobs.");

    browser.clickOn("[data-key=echo] a.danger");
    browser.click("Delete 2 jobs");
    browser.see("Deleted 2 jobs.");
    browser.see("1 × echo");
    browser.seeNo("2 × echo");
  }

  @Test
  void cancelledJobIsShownAsCancelled() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs/" + submit("transcribe"));
    browser.see("is working on it");

    browser.click("Cancel");

    browser.see("Cancelled after");
    assertThat(browser.text()).doesNotContain("is working on it");
  }

  @Test
  void hiddenTabsOfAnUnfinishedJobHoldNoConnections() {
    gate = new CountDownLatch(1);
    JobId job = submit("transcribe");

    // A browser has six connections to each host.
    showInTabs(job, 7);

    gate.countDown();
    browser.see("Succeeded after");
  }

  private static void showInTabs(JobId job, int tabs) {
    browser.open(page("laptop") + "#/jobs/" + job);
    browser.see("is working on it");
    if (tabs > 1) {
      browser.inNewTab(() -> showInTabs(job, tabs - 1));
    }
  }

  @Test
  void reloadAndTheBackButtonKeepTheView() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs?type=summarise");
    JobId job = submit("summarise");
    browser.see("Running summarise");
    browser.clickOn("[data-key='" + job + "'] a");
    browser.see("is working on it");

    browser.reload();

    browser.see("is working on it");
    assertThat(browser.address()).endsWith("#/jobs/" + job);
    gate.countDown();
    browser.see("Succeeded after");
    browser.back();
    browser.see("New job");
    assertThat(browser.address()).endsWith("#/jobs?type=summarise");
  }

  @Test
  void listThatArrivesLateUndoesNoChange() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs?type=summarise");
    JobId job = submit("summarise");
    browser.see("Running summarise");
    browser.script(
        """
        const usual = fetch;
        window.fetch = async (address, options) => {
          const answer = await usual(address, options);
          if (!address.includes('jobs?')) return answer;
          window.fetch = usual;
          const list = await answer.json();
          answer.json = () => new Promise(resolve => (window.arrive = () => resolve(list)));
          return answer;
        };
        import(new URL('page/updates.js', document.baseURI))
          .then(({ updates }) => updates.dispatchEvent(new Event('reload')));
        """);
    await().atMost(PATIENCE).until(() -> browser.script("return !!window.arrive"), "true"::equals);
    gate.countDown();
    browser.seeNo("Running summarise");

    browser.script("window.arrive()");
    browser.script("return new Promise(drawn => requestAnimationFrame(() => setTimeout(drawn)))");

    assertThat(
            browser.script("return document.querySelector('[data-key=\"" + job + "\"]').innerText"))
        .contains("Succeeded");
  }

  @Test
  void outdatedListResponseIsIgnored() {
    gate = new CountDownLatch(1);
    browser.open(page("laptop") + "#/jobs?type=summarise");
    submit("summarise");
    browser.see("Running summarise");

    String shown =
        browser.script(
            """
            const usual = fetch;
            const arrive = [];
            window.fetch = (address, options) => (address.includes('jobs?')
              ? Promise.resolve(Object.assign(Response.json({}), { json: () => new Promise(it => arrive.push(it)) }))
              : usual(address, options));
            const drawn = () => new Promise(it => requestAnimationFrame(() => setTimeout(it)));
            return (async () => {
              const { updates } = await import(new URL('page/updates.js', document.baseURI));
              const list = await (await usual('api/v1/jobs?type=summarise')).json();
              updates.dispatchEvent(new Event('reload'));
              updates.dispatchEvent(new Event('reload'));
              await drawn();
              window.fetch = usual;
              arrive.pop()(list);
              await drawn();
              arrive.pop()({ items: [] });
              await drawn();
              return document.body.innerText;
            })();
            """);
    gate.countDown();

    assertThat(shown).doesNotContain("No job matches");
  }

  @Test
  void keyboardAloneIsEnough() {
    browser.open(page("laptop"));
    browser.see("New job");

    browser.press(Keys.TAB);
    assertThat(browser.script("return document.activeElement.textContent"))
        .isEqualTo("Skip to the content");
    browser.tabTo("New job");
    browser.press(Keys.ENTER);
    browser.see("Work type");
    browser.tabTo("Submit");
    browser.press(Keys.ENTER);

    browser.see("Succeeded after");
  }

  @Test
  void newPeerOffersAnExample() {
    browser.open(loginLink(KEY));
    browser.see("No job has been submitted yet.");

    browser.click("Run an example");

    browser.see("Succeeded after");
    browser.see("\"hello\": \"world\"");
    browser.reloadBy("Log out");
    browser.see("grapevine open");
  }

  @Test
  void pageAsksForAKeyAndShowsOnlyWhatTheKeyAllows() {
    String page = page("garage-pc");
    browser.open(page);
    browser.see("grapevine open");
    browser.fill("Key", "a-wrong-one");
    browser.click("Log in");
    browser.see("The key was rejected");

    browser.fill("Key", KEY);
    browser.click("Log in");

    browser.see("New job");
    assertThat(browser.script("return JSON.stringify(localStorage)")).doesNotContain(KEY);
    assertThat(browser.text()).doesNotContain("Add a machine");
    browser.reloadBy("Log out");
    browser.see("grapevine open");
  }

  @Test
  void administratorLogsInByALinkThatWorksOnceAndNeverByTheKey() throws IOException {
    String link = loginLink(administratorKey());
    browser.open(link);
    browser.see("Add a machine");
    assertThat(browser.address()).isEqualTo(page("garage-pc") + "#/");
    assertThat(link + browser.script("return JSON.stringify(localStorage)"))
        .doesNotContain(administratorKey());
    browser.reloadBy("Log out");
    browser.see("grapevine open");

    browser.open(link);
    browser.see("This link has already been used");
    browser.fill("Key", administratorKey());
    browser.click("Log in");
    browser.see("cannot be used to log in from a browser");
  }

  @Test
  void invitationIsOneLineToCopy() {
    browser.open(page("laptop"));

    browser.click("Add a machine");
    browser.see("Members");
    browser.click("Invite a worker");
    browser.see("Name at least one work type.");
    browser.fill("Work types", "render, embed");
    browser.click("Invite a worker");

    browser.see("grapevine work tasks.py --join");
    browser.see("when prompted: grapevine-");
    browser.see("Copy");
  }

  @Test
  void poolIsListedWithItsTypes() {
    browser.open(page("laptop"));
    browser.click("Add a machine");
    browser.see("Members");

    browser.fill("Work types", "render embed");
    browser.fill("Pool", "gpus");
    browser.click("Invite a worker");

    browser.see("any machine that has it can join");
    browser.see("gpus embed, render Remove the pool");
  }

  @Test
  void poolCanBeAllowedToReturnChildren() {
    browser.open(page("laptop"));
    browser.click("Add a machine");
    browser.see("Members");

    browser.fill("Work types", "scan");
    browser.fill("Pool", "scanners");
    browser.script("document.getElementById('invited-children').labels[0].click()");
    browser.click("Invite a worker");

    browser.see("scanners scan with children Remove the pool");
  }

  @Test
  void machineThatKeepsFailingShowsItsLastErrorAsText() {
    browser.open(page("laptop"));
    browser.see("Add a machine");

    String shown =
        browser.script(
            """
            const load = name => import(new URL(`page/${name}.js`, document.baseURI));
            return Promise.all([load('network'), load('machine')]).then(async ([{network}, page]) => {
              await network.whenRead();
              const failing = [{type: 'scan', lastJob: 'a', lastError: '<b>No decoder</b>'}];
              network.machines.push({peerId: 'broken', workTypes: ['scan'], attributes: {}, load: {running: 0}, failing});
              const element = document.createElement('div');
              await page.show({element, id: 'broken', signal: AbortSignal.abort(), may: () => false});
              network.machines.pop();
              return element.textContent + element.querySelector('.note a').hash;
            })
            """);

    assertThat(shown)
        .contains("Keeps failing scan, and gets only trial jobs.")
        .contains("Last error in scan: <b>No decoder</b>")
        .endsWith("#/jobs/a");
  }

  @Test
  void removedMachineIsNoMemberAnyMore(@TempDir Path folder) throws Exception {
    KeyPair phone = KeyPair.generate(new SecureRandom());
    Invitation invitation = peer("laptop").getBean(NetworkMembers.class).invite(Rights.FULL);
    JoinClient.join(invitation, phone, new MembershipFile(folder.resolve("network.keys")));
    PeerNames names = peer("laptop").getBean(PeerNames.class);
    names.heard(phone.peerId(), "stolen-phone", null);
    browser.open(page("laptop") + "#/add");
    browser.see("stolen-phone not connected");

    browser.script(
        """
        [...document.querySelectorAll('.members tr')]
          .find(row => row.innerText.includes('stolen-phone')).querySelector('button').click()\
        """);
    browser.confirm();

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.text()).doesNotContain("stolen-phone"));
    browser.see("Members");
  }

  @Test
  void pageContinuesWhenItsPeerIsBack() {
    browser.open(page("attic-nas"));
    browser.see("this one");

    int port = port("attic-nas");
    peer("attic-nas").close();
    browser.see("This peer does not answer");
    start("attic-nas", port, "requester,worker");

    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(browser.text()).doesNotContain("does not answer"));
    CoordinationService nas = peer("attic-nas").getBean(Peer.class).coordination();
    JobRequest request =
        new JobRequest(
            new WorkType("after-the-restart"),
            Content.of(Content.JSON, "1".getBytes(UTF_8)),
            JobOptions.builder().timeout(Duration.ofMinutes(10)).build(),
            "ada",
            null);
    JobId job = ((Submission.Accepted) nas.submit(request)).job().id();
    browser.see("after-the-restart");
    var _ = nas.cancel(job, "It was seen.");
  }

  @Test
  void longListKeepsFewRowsAndReachesAll() {
    Instant past = Instant.now().minusSeconds(MANY + 60);
    endCounted(MANY, Content.of("text/plain", new byte[1]), past);
    browser.open(page("laptop") + "#/jobs?type=counted");
    browser.see("number=" + (MANY - 1));
    browser.script("document.querySelector('.rows a').focus()");

    // The list grows page by page, and each page has the whole patience.
    int position = 1;
    while (position < MANY) {
      int before = position;
      position = await().atMost(PATIENCE).until(PageIT::pressEnd, reached -> reached > before);
    }
    browser.see("number=0 ");

    String rows = browser.script("return document.querySelectorAll('.rows > *').length");
    assertThat(Integer.parseInt(rows)).isLessThan(80);
    assertThat(position).isEqualTo(MANY);
  }

  /** Gives the position of the row that has the focus afterwards; 0 if no row has it. */
  private static int pressEnd() {
    browser.press(Keys.END);
    return Integer.parseInt(
        browser.script("return document.activeElement.parentElement.ariaPosInSet ?? 0"));
  }

  @Test
  void hostileTextsAreShownAsText() {
    Content result = Content.of("text/html", ("<title>taken</title>" + HOSTILE).getBytes(UTF_8));
    JobId job = end("hostile", Map.of(HOSTILE, HOSTILE), result, Instant.now());

    browser.open(page("laptop") + "#/jobs?type=hostile");
    browser.see(HOSTILE + "=" + HOSTILE);
    browser.open(page("laptop") + "#/jobs/" + job);
    browser.see("<title>taken</title>" + HOSTILE);
    await()
        .atMost(PATIENCE)
        .until(() -> browser.script("return document.title"), "hostile: 1 – Grapevine"::equals);
    browser.open(page("laptop") + "api/v1/jobs/" + job + "/result");
    assertThat(browser.script("return document.title")).isNotEqualTo("taken");
  }
}
