package io.grapevine.browser;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.job.JobId;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.openqa.selenium.Keys;

/** The timeline with one lane for each machine, in a real browser. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TimelineIT extends PageFixture {
  /** It goes first, so that the lanes have no other jobs. */
  @Test
  @Order(1)
  void lanesAppearWithTheFirstJobAndLeadToIt() {
    gate = new CountDownLatch(1);
    awaitMachines();
    browser.open(page("laptop"));
    browser.see("No job has been submitted yet.");
    assertThat(browser.text()).doesNotContain("Timeline");

    JobId job = submit("transcribe", "garage-pc");

    browser.see("Timeline");
    browser.see("transcribe running");
    gate.countDown();
    browser.see("attic-nas garage-pc 1 done studio");
    clickAlongTheMiddleLaneUntil("#/jobs/" + job);
    browser.see("Succeeded after");
    assertThat(browser.address()).endsWith("#/jobs/" + job);
  }

  @Test
  void keyboardFollowsAFailOverAndOpensItsJob() {
    browser.open(page("laptop"));
    String job = post("jobs", "{type: 'echo', payload: {failFirst: 1}, labels: {name: 'flaky'}}");
    browser.see("fail-over");

    assertThat(selectLastOfALane("work failed")).contains("flaky on ", "Failed over to");
    assertThat(selectLastOfALane("It took over from")).contains("flaky on ");
    browser.press(Keys.ENTER);

    browser.see("Succeeded after");
    assertThat(browser.address()).endsWith("#/jobs/" + job);
    assertThat(browser.textOf(".legend")).contains("succeeded", "failed", "waiting", "fail-over");
    await().atMost(PATIENCE).until(() -> count(".protocol .untaken") == 0);
  }

  @Test
  void draggingZoomsAndEscapeShowsAll() {
    browser.open(page("laptop"));
    browser.see("this one");
    browser.open(
        page("laptop") + "#/jobs/" + post("jobs", "{type: 'echo', payload: {delay: 'PT0.3S'}}"));
    browser.see("Succeeded after");

    browser.drag(".task-stream canvas", 100, 0, 200);

    browser.see("Show all");
    focusTimeline();
    browser.press(Keys.ESCAPE);
    browser.seeNo("Show all");
  }

  @Test
  void batchShowsItsItemsOnItsOwnPageAndAmongAllJobs() {
    browser.open(page("laptop"));
    String batch = post("batches?label=name=thumbnails", "{type: 'echo', items: [1, 2, 3]}");
    browser.see("Timeline");
    selectLastOfALane("thumbnails on ");

    browser.press(Keys.ENTER);

    browser.see("3 of 3 succeeded");
    assertThat(browser.address()).endsWith("#/jobs/" + batch);
    browser.see(" done");
  }

  @Test
  void parentShowsItsFailedChildFirstAndTheChildLeadsBack() {
    browser.open(page("laptop"));
    String parent = post("batches", "{type: 'echo', items: [1, {failure: 'permanent'}, 3]}");
    browser.open(page("laptop") + "#/jobs/" + parent);
    browser.see("2 of 3 succeeded, 1 failed");
    await().atMost(PATIENCE).until(() -> count(".row.job") == 1);
    browser.see(" done");

    browser.script("document.querySelector('.row.job').click()");

    browser.see("Child of");
    browser.see("echo: #2");
    browser.see("echo.replay(\"%s\")".formatted(browser.address().replaceFirst(".*/", "")));
    assertThat(browser.text()).doesNotContain("Retry", "Delete");
    browser.click(parent);
    browser.click("All children");
    await().atMost(PATIENCE).until(() -> count(".row.job") == 3);
  }

  @Test
  void attemptsThatOverlapAreStackedInRows() {
    browser.open(page("laptop"));

    String rows =
        browser.script(
            """
            return import(new URL('page/task-layout.js', document.baseURI)).then(({ stack }) => {
              const times = [[0, 10], [5, Infinity], [8, 9], [10, 20], [12, 13]];
              const [lane] = stack(times.map(([start, end]) => ({ machine: 'a', start, end })), []);
              return lane.bars.map(bar => bar.row).join(' ');
            })\
            """);

    assertThat(rows).isEqualTo("0 1 2 0 2");
  }

  @Test
  void workerWithOneSlotIsDrawnWithOneJobAtATime() {
    browser.open(page("laptop"));

    String starts =
        browser.script(
            """
            return import(new URL('page/task-layout.js', document.baseURI)).then(({ attemptBars, inSlots }) => {
              const at = time => time && new Date(time).toJSON();
              const bars = slots => [[1, 10], [2, 20], [3, null], [4, null]].flatMap(([start, end], running) => attemptBars(
                { type: 'scan', attempts: [{ award: 1, worker: 'a', awardedAt: at(start), endedAt: at(end), end: end && 'SUCCEEDED' }] },
                [{ award: 1, worker: 'a', load: { running, slots: Math.max(slots, running) } }]));
              return [1, 4].map(slots => inSlots(bars(slots)).map(bar => bar.start).join(' ')).join(', ');
            })\
            """);

    assertThat(starts).isEqualTo("1 10 20, 1 2 3 4");
  }

  /**
   * Visits the last bar of each lane by keyboard until its details have a text, and returns them.
   */
  private static String selectLastOfALane(String text) {
    focusTimeline();
    Iterator<Keys> sweep =
        Stream.generate(() -> List.of(Keys.UP, Keys.UP, Keys.DOWN, Keys.DOWN))
            .flatMap(List::stream)
            .iterator();
    return await(text)
        .atMost(PATIENCE)
        .until(
            () -> {
              browser.press(sweep.next());
              browser.press(Keys.END);
              return browser.textOf(".task-stream .details");
            },
            details -> details.contains(text));
  }

  /** Where a bar begins depends on how long its job has waited. */
  private static void clickAlongTheMiddleLaneUntil(String address) {
    int width =
        Integer.parseInt(
            browser.script("return document.querySelector('.task-stream canvas').clientWidth"));
    Iterator<Integer> tenths = Stream.iterate(0, tenth -> tenth == 4 ? -3 : tenth + 1).iterator();
    await(address)
        .atMost(PATIENCE)
        .until(
            () -> {
              if (!browser.address().endsWith(address)) {
                // The middle of the canvas is a little below that of the lanes, because of the
                // axis.
                browser.drag(".task-stream canvas", tenths.next() * width / 10, -11, 0);
              }
              return browser.address().endsWith(address);
            });
  }

  private static void focusTimeline() {
    browser.script("document.querySelector('.task-stream canvas').focus()");
  }

  private static int count(String selector) {
    return Integer.parseInt(
        browser.script("return document.querySelectorAll('" + selector + "').length"));
  }

  /** Submits as the browser's client, to the peer whose page is open, and returns the id. */
  private static String post(String path, String javaScriptValue) {
    return browser.script(
        """
        const options = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(%s) };
        return fetch('api/v1/%s', options).then(answer => answer.json()).then(made => made.id)\
        """
            .formatted(javaScriptValue, path));
  }
}
