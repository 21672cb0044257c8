package io.grapevine.run;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.browser.PageFixture;
import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Json;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.sandbox.Lending;
import io.grapevine.run.sandbox.Lendings;
import io.grapevine.starter.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import tools.jackson.databind.JsonNode;

/** The views of runs, in a real browser. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RunPageIT extends PageFixture {
  private static final String HISTORY = "The job and its steps";

  @TempDir private Path home;

  /** Root lends only containers, so the garage-pc pretends to have a normal user. */
  @BeforeAll
  static void restartGaragePc() throws IOException {
    peer("garage-pc").close();
    Lending lending = Lendings.ofNormalUser(data("garage-pc").resolve("lending.json"));
    start(
        "garage-pc",
        0,
        "requester,worker",
        context ->
            context.registerBean(
                "testLending", Lending.class, () -> lending, it -> it.setPrimary(true)));
  }

  @Test
  @Order(1)
  void commandRunsWithItsFilesAndShowsNoSecret() throws Exception {
    lendAndLogIn();
    write("a.txt", HOSTILE);
    write(".env", "private");
    write(
        "go",
        """
        cat "$1"; ls -A >list; printf 'old\\rlength %s\\n' ${#TOKEN} >&2; rm "$1"
        exit 3
        """);
    JsonNode run = run("--env TOKEN=hunter2 -- sh go a.txt");

    browser.open(page("garage-pc") + "#/runs/" + run.path("number").asString());

    browser.see(HOSTILE + " Standard error Download stderr length 7");
    browser.see("exit code 3 after");
    browser.see("Download all as .tar list 14 B");
    browser.see("Deleted a.txt");
    browser.click(HISTORY);
    browser.see("TOKEN=***");
    assertThat(browser.text())
        .contains("Failed", "sh go a.txt")
        .doesNotContain("hunter2", "Succeeded");
    browser.script("URL.createObjectURL = blob => { window.saved = blob; return location.hash; }");
    browser.click("list");
    await().atMost(PATIENCE).until(() -> browser.script("return !!window.saved").equals("true"));
    assertThat(browser.script("return saved.text()")).isEqualTo("a.txt\ngo\nlist\n");
  }

  @Test
  @Order(2)
  void runLeadsWithItsOutputAndFoldsTheSteps() throws IOException {
    lendAndLogIn();
    write("build.sh", "echo Compiling 14 files; echo 52 tests passed | tee report.txt");
    JsonNode run = run("-- sh build.sh");

    browser.click("Runs");
    browser.click(run.path("number").asString());

    browser.see("sh build.sh Succeeded");
    browser.see("Compiling 14 files 52 tests passed");
    browser.see("report.txt 16 B");
    assertThat(browser.text()).doesNotContain("Submitted to");
    photograph("run", 1200, 600);
    browser.click(HISTORY);
    browser.see("Submitted to garage-pc");
  }

  @Test
  @Order(3)
  void runThatCouldNotStartShowsTheReasonAlsoAtItsJob() throws IOException {
    lendAndLogIn();
    write("train.py", "");
    JsonNode run = run("-- pyhton train.py");

    browser.open(page("garage-pc") + "#/jobs/" + run.path("job").asString());

    browser.see("Could not run");
    browser.see(run.path("state").asString());
    browser.see(HISTORY);
    assertThat(browser.text()).doesNotContain("cancelled by the client");

    browser.click("Jobs");
    browser.seeNo(HISTORY);
    browser.see("Could not run");
    assertThat(browser.textOf("a.job .status")).isEqualTo("Could not run");
  }

  /** It follows the other runs, so that the picture of the list has them. */
  @Test
  @Order(4)
  void sweepIsOneRunWithItsRetry() throws IOException {
    lendAndLogIn();
    write(
        "train.sh",
        """
        case $1 in
          0.001) echo loss 0.61;; 0.003) echo loss 0.42;; 0.01) echo loss 0.27;; 0.1) echo loss 0.38;;
          *) echo the loss has diverged >&2; exit 3;;
        esac
        """);
    JsonNode run = run("--each rate=0.001,0.003,0.01,0.1,1 -- sh train.sh {rate}");
    browser.click("Runs");
    browser.seeNo("Latest runs");
    browser.see("4 done, 1 failed");
    photograph("runs", 1200, 400);

    browser.click(run.path("number").asString());
    browser.see("Lowest: 0.27 at rate=0.01. Highest: 0.61 at rate=0.001.");
    browser.see("failed (3) garage-pc");
    photograph("sweep", 1200, 945);
    browser.click("Last line");
    await().atMost(PATIENCE).until(() -> browser.textOf("tbody td").equals("3"));

    write("train.sh", "echo loss 0.9");
    browser.click("Retry 1 item");
    browser.see("Succeeded started");
    browser.click("Runs");
    browser.see("Run Status Command Project Machine Details Started");
    browser.see("{rate} project garage-pc");
    assertThat(browser.text()).containsOnlyOnce("train.sh").contains("5 done");
    browser.open(page("garage-pc") + "#/batches/" + run.path("job").asString());
    browser.see("Lowest: 0.27 at rate=0.01. Highest: 0.9 at rate=1.");

    browser.click("Machines");
    browser.see("Latest runs");
    browser.see("0 running jobs");
    assertThat(browser.text()).doesNotContain("Latest jobs", "Latest batches", "No job has been");
  }

  @Test
  void failedItemShowsItsLogFromItsRowAndFromItsBar() throws IOException {
    lendAndLogIn();
    write("fail.sh", "echo \"%s\"; echo no $1 >&2; echo giving up >&2; exit 3".formatted(HOSTILE));
    JsonNode run = run("--each size=7 -- sh fail.sh {size}");
    browser.open(page("garage-pc") + "#/runs/" + run.path("number").asString());

    browser.click("failed (3)");

    browser.see("size=7: failed (3) on garage-pc");
    assertThat(browser.textOf("dialog")).contains(HOSTILE, "no 7\ngiving up");
    browser.click("Close");
    browser.seeNo("no 7");

    browser.see("garage-pc 1 failed");
    browser.script("document.querySelector('.task-stream canvas').focus()");
    browser.press(Keys.HOME);
    browser.click("size=7");
    browser.see("no 7");
  }

  @Test
  void listOfRunsNamesConflictsProjectAndMachine() throws IOException {
    lendAndLogIn();
    write(".env", "mine");
    write("clash.sh", "echo theirs >.env");
    run("-- sh clash.sh");

    browser.click("Runs");

    browser.see("Succeeded, with conflicts sh clash.sh project garage-pc done, with conflicts");
  }

  /** It is last, since a machine takes a moment to accept work again. */
  @Test
  @Order(Integer.MAX_VALUE)
  void ownCardSaysToWhomItLendsAndPausesTheMachine() throws IOException {
    lendAndLogIn();
    browser.see("Lends to itself");
    browser.see("Does not lend");

    browser.click("Pause for 2 hours");
    browser.see("Paused until");
    browser.click("End the pause");
    browser.seeNo("Paused until");
  }

  private static void lendAndLogIn() throws IOException {
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    PeerId self = peer("garage-pc").getBean(Peer.class).peerId();
    peer("garage-pc").getBean(Lending.class).set(new Lending.Terms(List.of(self), List.of()));
    browser.open("about:blank");
    browser.open(loginLink(administratorKey()));
    browser.see("Add a machine");
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(Files.createDirectories(home.resolve("project")).resolve(name), text);
  }

  /** Runs a command to its end as the user of the garage-pc, and returns the run. */
  private JsonNode run(String arguments) {
    FakeTerminal user = new FakeTerminal(home);
    user.environment.put(
        "GRAPEVINE_ACCESS_KEYFILE", data("garage-pc").resolve("access.key").toString());
    new CommandLine(user.in(home.resolve("project")))
        .run(("run --json --on garage-pc " + arguments).split(" ", -1));
    JsonNode run = Json.read(user.out().lines().toList().getLast().getBytes(UTF_8));
    assertThat(run.path("type").asString()).as(user.out()).isEqualTo("run");
    return run;
  }
}
