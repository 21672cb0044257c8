package io.grapevine.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grapevine.browser.PageFixture;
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

/** The form for a command and the page of a run, in a real browser. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RunPageIT extends PageFixture {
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

  /** It is first, since it begins with a machine that is not lent. */
  @Test
  @Order(1)
  void commandRunsWithItsFilesAndShowsNoSecret(@TempDir Path folder) throws Exception {
    Lending lending = peer("garage-pc").getBean(Lending.class);
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    Files.writeString(folder.resolve("a b.txt"), HOSTILE);
    Files.writeString(folder.resolve(".env"), "private");
    Files.writeString(
        folder.resolve("go"),
        """
        #!/bin/sh
        cat "$1"; ls -A >list; printf 'old\\rlength %s\\n' ${#TOKEN} >&2; rm "$1"
        sleep 876.543; exit 3
        """);
    browser.open(loginLink(KEY));
    browser.click("New job");
    browser.script("location.hash += '?type=run'");
    browser.see("You lack the right \"run\".");

    browser.open("about:blank");
    browser.open(loginLink(administratorKey()));
    browser.click("Run a command");
    browser.see("No machine is lent");
    PeerId self = peer("garage-pc").getBean(Peer.class).peerId();
    lending.set(new Lending.Terms(List.of(self), List.of()));
    browser.fill("Command", "./go 'a b.txt'");
    browser.choose("#folder", folder);
    browser.see("Left out: .env.");
    browser.click("Variables");
    browser.click("Add a variable");
    browser.fill("Name", "TOKEN");
    browser.fill("Value", "hunter2");
    browser.tabTo("Run");
    browser.press(Keys.ENTER);

    browser.see("Output " + HOSTILE + " Standard error length 7");
    browser.see("Running for");
    await()
        .atMost(PATIENCE)
        .until(RunPageIT::sleepers, found -> !found.isEmpty())
        .forEach(ProcessHandle::destroy);
    browser.see("Exit code 3 after");
    browser.see("Download all as .tar list 16 B");
    browser.see("Deleted a b.txt");
    assertThat(browser.text())
        .contains("Failed", "run: ./go 'a b.txt'", "TOKEN=***")
        .doesNotContain("hunter2", "Succeeded");
    browser.script("URL.createObjectURL = blob => { window.saved = blob; return location.hash; }");
    browser.click("list");
    await().atMost(PATIENCE).until(() -> browser.script("return !!window.saved").equals("true"));
    assertThat(browser.script("return saved.text()")).isEqualTo("a b.txt\ngo\nlist\n");
  }

  @Test
  void sweepIsATableThatSortsAndPlots() throws Exception {
    assumeTrue(Lendings.hasSandbox(), "this system has no sandbox");
    PeerId self = peer("garage-pc").getBean(Peer.class).peerId();
    peer("garage-pc").getBean(Lending.class).set(new Lending.Terms(List.of(self), List.of()));
    browser.open("about:blank");
    browser.open(loginLink(administratorKey()));
    browser.see("Run a command");

    browser.script(
        """
        const items = ['echo loss 10', 'echo loss 9', `echo "%s" >&2; exit 3`].map((script, at) =>
          ({ command: ['sh', '-c', script], item: { number: at + 1, values: { rate: `0.${at + 1}` } } }));
        return import(new URL('page/api.js', document.baseURI))
          .then(api => api.call('POST', 'batches?label=run=7&label=sweep=7-1', { body: JSON.stringify({ type: 'run', items }) }))
          .then(batch => { location.hash = '#/batches/' + batch.id; });
        """
            .formatted(HOSTILE));

    browser.see("Retry 1 item");
    browser.see("Lowest: 9 at rate=0.2. Highest: 10 at rate=0.1.");
    browser.see("0.3 failed (3) garage-pc");
    browser.see(HOSTILE);
    browser.click("Last line");
    await().atMost(PATIENCE).until(() -> browser.textOf("tbody td").equals("2"));
    browser.click("Retry 1 item");
    browser.see("Where the run was started, use: grapevine retry 7");
  }

  private static List<ProcessHandle> sleepers() {
    return ProcessHandle.current()
        .descendants()
        .filter(it -> it.info().commandLine().orElse("").endsWith("sleep 876.543"))
        .toList();
  }
}
