package io.grapevine.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.awaitility.core.ConditionFactory;
import org.openqa.selenium.By;
import org.openqa.selenium.JavascriptExecutor;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.WindowType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogType;

/** A headless Chromium, used as a person uses it: by what is seen, and by keys. */
public final class Browser implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int MAX_RELOADS = 20;

  /**
   * The same engine without the browser around it needs half the processor time. Debian's script of
   * this name on the path would leave it running when the driver quits.
   */
  private static final File SHELL = new File("/usr/lib/chromium/chromium-headless-shell");

  /** Fewer processes, and no frames that no test looks at. */
  private static final List<String> THRIFT =
      List.of(
          "--disable-gpu",
          "--force-prefers-reduced-motion",
          "--disable-smooth-scrolling",
          "--disable-site-isolation-trials",
          "--renderer-process-limit=1",
          "--disable-back-forward-cache",
          "--disable-features=SpareRendererForSitePerProcess,AutofillServerCommunication,OptimizationHints,MediaRouter,Translate,WebUIOmniboxPopup,WebUIOmniboxAimPopup");

  /** The rest of a text is pasted, since each key costs several messages and a frame. */
  private static final int MAX_TYPED = 4;

  /**
   * Checks that a person could click {@code element}, and clicks it, all in one turn of the page.
   * The driver's own click takes several turns. If the layout shifts between them, it hits
   * something else and reports no error. The script returns what prevents the click, if anything.
   */
  private static final String CLICK =
      """
      if (!element?.checkVisibility({ visibilityProperty: true })) return 'it is not shown';
      if (element.disabled) return 'it is disabled';
      element.scrollIntoViewIfNeeded();
      const [{ x, y, width, height }] = element.getClientRects();
      if (!element.contains(document.elementFromPoint(x + width / 2, y + height / 2))) {
        element.scrollIntoView({ block: 'center' });
        return 'it is covered';
      }
      element.focus();
      element.click();\
      """;

  private final ChromeDriver driver;
  private final List<String> complaints = new ArrayList<>();

  private Browser(ChromeDriver driver) {
    this.driver = driver;
  }

  /** Starts the browser of this machine; skips the test where there is none. */
  public static Browser start() {
    return new Browser(driver("--hide-scrollbars", "--lang=en-GB", "--window-size=1280,900"));
  }

  /** Starts the browser with more arguments, for tests that use Selenium themselves. */
  public static ChromeDriver driver(String... arguments) {
    Optional<File> program =
        Optional.of(SHELL)
            .filter(File::canExecute)
            .or(() -> program("chromium", "google-chrome", "chromium-browser"));
    Optional<File> driver = program("chromedriver");
    assumeTrue(
        program.isPresent() && driver.isPresent(),
        "needs chromium and chromedriver; Debian has them in chromium and chromium-driver");
    ChromeDriverService service =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(driver.orElseThrow())
            .usingAnyFreePort()
            .build();
    // Chromium's sandbox does not work for root, nor in most containers.
    ChromeOptions options =
        new ChromeOptions()
            .setBinary(program.orElseThrow())
            .addArguments("--headless=new", "--no-sandbox", "--disable-dev-shm-usage")
            .addArguments(THRIFT)
            .addArguments(arguments);
    // The default is the working directory. Denying downloads lasts only until a new tab opens.
    options.setExperimentalOption(
        "prefs",
        Map.of("download.default_directory", new File("target/downloads").getAbsolutePath()));
    return new ChromeDriver(service, options);
  }

  private static Optional<File> program(String... names) {
    return Arrays.stream(names)
        .flatMap(name -> Programs.onPath(name).stream())
        .map(Path::toFile)
        .findFirst();
  }

  /** Goes to an address. */
  public void open(String address) {
    load(() -> driver.get(address));
  }

  /** Runs an action in a new tab, during which the current tab is hidden. */
  public void inNewTab(Runnable action) {
    String current = driver.getWindowHandle();
    setHidden(true);
    driver.switchTo().newWindow(WindowType.TAB);
    try {
      action.run();
    } finally {
      driver.close();
      driver.switchTo().window(current);
      setHidden(false);
    }
  }

  /** ChromeDriver keeps all tabs visible, so this tells the page what a browser would. */
  private void setHidden(boolean isHidden) {
    driver.executeScript(
        "Object.defineProperty(document, 'hidden', { value: arguments[0], configurable: true });"
            + " document.dispatchEvent(new Event('visibilitychange'));",
        isHidden);
  }

  /** Reads the page again. */
  public void reload() {
    load(driver.navigate()::refresh);
  }

  /** Clicks a button that makes the page load itself again, and waits until it has. */
  public void reloadBy(String button) {
    load(
        () -> {
          String before = script("return performance.timeOrigin");
          click(button);
          awaitPage(button).until(() -> !script("return performance.timeOrigin").equals(before));
        });
  }

  /**
   * Chromium drops its requests when an address of the machine changes, as it does when a container
   * starts or stops. The page may then stay empty, so it is loaded again.
   */
  private void load(Runnable navigation) {
    readConsole();
    navigation.run();
    for (int reloads = 0; isIncomplete(); reloads++) {
      assertThat(reloads).as("reloads of %s", address()).isLessThan(MAX_RELOADS);
      driver.navigate().refresh();
    }
  }

  /** A dropped script shows in the console, and a dropped document as Chromium's error page. */
  private boolean isIncomplete() {
    return readConsole().stream().anyMatch(line -> line.contains("ERR_NETWORK_CHANGED"))
        || script("return location.protocol").equals("chrome-error:");
  }

  /** Goes back in the history. */
  public void back() {
    driver.navigate().back();
  }

  /** Where the browser is. */
  public String address() {
    return String.valueOf(driver.getCurrentUrl());
  }

  /** Waits until this text is seen. */
  public void see(String text) {
    awaitPage(text).untilAsserted(() -> assertThat(text()).contains(text));
  }

  /** Waits until this text is not seen. */
  public void seeNo(String text) {
    awaitPage(text).untilAsserted(() -> assertThat(text()).doesNotContain(text));
  }

  /** The page may draw or load itself anew at any moment, so that what was found is gone. */
  private static ConditionFactory awaitPage(String what) {
    return await(what).atMost(PATIENCE).ignoreExceptionsInstanceOf(WebDriverException.class);
  }

  /** All that is seen, in one line. */
  public String text() {
    return script("return document.body.innerText").replaceAll("\\s+", " ");
  }

  /** Clicks the link or button that says this, as soon as there is one. */
  public void click(String text) {
    click(
        "document.evaluate(arguments[0], document).iterateNext()",
        "//*[self::a or self::button or self::summary][normalize-space()='" + text + "']");
  }

  /** Clicks the first element that a selector finds, as soon as there is one. */
  public void clickOn(String selector) {
    click("document.querySelector(arguments[0])", selector);
  }

  private void click(String search, String what) {
    awaitPage(what)
        .untilAsserted(
            () ->
                assertThat(driver.executeScript("const element = " + search + ";" + CLICK, what))
                    .isNull());
  }

  /** Chooses the option with this value in the list that a selector finds. */
  public void select(String selector, String value) {
    act(By.cssSelector("%s option[value='%s']".formatted(selector, value)), WebElement::click);
  }

  /** Replaces what is in the field with this label. */
  public void fill(String label, String text) {
    act(
        By.xpath("//*[@id=//label[starts-with(normalize-space(),'" + label + "')]/@for]"),
        field -> {
          field.clear();
          field.sendKeys(text.substring(0, Math.min(text.length(), MAX_TYPED)));
          if (text.length() > MAX_TYPED) {
            driver.executeCdpCommand("Input.insertText", Map.of("text", text.substring(MAX_TYPED)));
          }
        });
  }

  /** Chooses a file or a folder in the field that a selector finds. */
  public void choose(String selector, Path file) {
    act(By.cssSelector(selector), field -> field.sendKeys(file.toString()));
  }

  /** The text of the first element that a selector finds, as soon as there is one. */
  public String textOf(String selector) {
    return awaitPage(selector)
        .until(() -> driver.findElement(By.cssSelector(selector)).getText(), text -> true);
  }

  private void act(By what, Consumer<WebElement> action) {
    awaitPage(what.toString())
        .until(
            () -> {
              action.accept(driver.findElement(what));
              return true;
            });
  }

  /** Says yes to the question that the page asks. */
  public void confirm() {
    driver.switchTo().alert().accept();
  }

  /** Presses a key where the focus is. */
  public void press(Keys key) {
    driver.switchTo().activeElement().sendKeys(key);
  }

  /**
   * Presses the mouse at a point of an element, moves it sideways by some pixels, and releases it.
   */
  public void drag(String selector, int fromMiddleX, int fromMiddleY, int distance) {
    act(
        By.cssSelector(selector),
        element ->
            new Actions(driver)
                .moveToElement(element, fromMiddleX, fromMiddleY)
                .clickAndHold()
                .moveByOffset(distance, 0)
                .release()
                .perform());
  }

  /** Goes on with the tab key to the link, button or field that says this, as one can see. */
  public void tabTo(String text) {
    for (int steps = 0; steps < 40; steps++) {
      press(Keys.TAB);
      assertThat(script("return getComputedStyle(document.activeElement).outlineStyle"))
          .as("the focus is seen at " + driver.switchTo().activeElement().getText())
          .isNotEqualTo("none");
      if (driver.switchTo().activeElement().getText().strip().equals(text)) {
        return;
      }
    }
    throw new AssertionError("The tab key does not lead to " + text);
  }

  /** Runs a function body in the page. */
  public String script(String body) {
    return String.valueOf(((JavascriptExecutor) driver).executeScript(body));
  }

  /** Shows the page at this size, in light or dark, and saves it as a PNG. */
  public void photograph(Path file, int width, int height, boolean isDark) {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(Map.of("name", "prefers-color-scheme", "value", isDark ? "dark" : "light"))));
    script("return new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))");
    try {
      Files.createDirectories(file.getParent());
      Files.write(file, driver.getScreenshotAs(OutputType.BYTES));
    } catch (IOException full) {
      throw new UncheckedIOException(full);
    }
  }

  /** What the page complained of in the console, beside answers that are not 200. */
  public List<String> complaints() {
    readConsole();
    List<String> all = List.copyOf(complaints);
    complaints.clear();
    return all;
  }

  /** The new lines of the console. The driver gives each once, so the complaints are kept. */
  private List<String> readConsole() {
    List<String> lines =
        driver.manage().logs().get(LogType.BROWSER).getAll().stream()
            .map(entry -> String.valueOf(entry.getMessage()))
            .toList();
    lines.stream()
        .filter(line -> !line.contains("Failed to load resource"))
        .forEach(complaints::add);
    return lines;
  }

  @Override
  public void close() {
    driver.quit();
  }
}
