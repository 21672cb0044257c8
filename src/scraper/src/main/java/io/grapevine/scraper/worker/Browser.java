package io.grapevine.scraper.worker;

import io.grapevine.job.Failure;
import io.grapevine.job.data.Bytes;
import io.grapevine.scraper.page.DocumentReader;
import io.grapevine.work.WorkFailedException;
import io.grapevine.work.http.TargetAddresses;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.FileSystemUtils;

/**
 * Runs the scripts of a page in Chromium, which reaches the network only through a {@link
 * BrowserProxy}. Each page has a process and a profile of its own. The sandbox of Chromium is
 * always on, and Chromium does not start as root with it.
 */
final class Browser {
  private static final Logger LOG = LoggerFactory.getLogger(Browser.class);

  /** Names under which Chromium is installed. */
  private static final List<String> NAMES =
      List.of("chromium", "chromium-browser", "google-chrome", "google-chrome-stable");

  /** Time that a page has by its own clock, which stands still while it loads. */
  private static final Duration SCRIPT_TIME = Duration.ofSeconds(5);

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long MAX_TRAFFIC = 50 << 20;

  /** A browser needs a few hundred megabytes. */
  private static final int MAX_PROCESSES = 2;

  private static final String AS_ROOT =
      "this worker runs as root, and Chromium has no sandbox as root. Run the peer as another"
          + " user, or set grapevine.web-scrape.browser to a script that starts Chromium as one";

  private final Optional<Path> program;
  private final TargetAddresses addresses;
  private final Semaphore processes = new Semaphore(MAX_PROCESSES);

  /** Why this worker cannot render; empty if it can. */
  private final Optional<String> obstacle;

  /**
   * @param program the browser's executable, or empty to search the {@code PATH}. Under root it is
   *     tried once, since only a script that changes the user can work
   */
  Browser(String program, TargetAddresses addresses) {
    this.program =
        program.isEmpty() ? onPath() : Optional.of(Path.of(program)).filter(Files::isExecutable);
    this.addresses = addresses;
    if (this.program.isEmpty()) {
      obstacle = Optional.of("this worker has no Chromium, which render needs");
    } else if ("root".equals(System.getProperty("user.name")) && (program.isEmpty() || !starts())) {
      LOG.debug("web-scrape does not offer render: {}", AS_ROOT);
      obstacle = Optional.of(AS_ROOT);
    } else {
      obstacle = Optional.empty();
    }
  }

  private boolean starts() {
    try {
      return run("about:blank", "Grapevine", 1).length > 0;
    } catch (IOException | WorkFailedException failed) {
      LOG.debug("The browser did not start", failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  private static Optional<Path> onPath() {
    String path = System.getenv().getOrDefault("PATH", "");
    return Arrays.stream(path.split(File.pathSeparator))
        .filter(folder -> !folder.isEmpty())
        .flatMap(folder -> NAMES.stream().map(name -> Path.of(folder, name)))
        .filter(Files::isExecutable)
        .findFirst();
  }

  boolean isUsable() {
    return obstacle.isEmpty();
  }

  /**
   * Checks whether the browser can fetch what a client asks for.
   *
   * @throws WorkFailedException if this worker has no usable browser, or the browser cannot send
   *     the headers
   */
  void checkFor(PageRequest request) {
    if (request.headers() != null && !request.headers().isEmpty()) {
      throw WorkFailedException.badInput("headers: cannot be sent with render");
    }
    if (obstacle.isPresent()) {
      throw WorkFailedException.unreachable(obstacle.get()).after(Failure.MAX_RETRY_AFTER);
    }
  }

  /**
   * The page after its scripts have run.
   *
   * @param page the page as the site sent it
   * @throws WorkFailedException if the browser fails
   */
  FetchedPage render(FetchedPage page, String userAgent, int maxSize) throws InterruptedException {
    processes.acquire();
    try {
      byte[] html = run(page.address().toString(), userAgent, maxSize);
      return new FetchedPage(
          page.address(),
          page.statusCode(),
          Map.of("Content-Type", List.of("text/html; charset=utf-8")),
          Bytes.wrap(html),
          html.length == maxSize,
          DocumentReader.charset(page.body().array(), page.type()));
    } catch (IOException failed) {
      throw WorkFailedException.retryable("Chromium failed: " + failed.getMessage())
          .causedBy(failed);
    } finally {
      processes.release();
    }
  }

  private byte[] run(String url, String userAgent, int maxSize)
      throws IOException, InterruptedException {
    Path browser = program.orElseThrow();
    long deadline = System.nanoTime() + LIMIT.toNanos();
    // Chromium may run as another user, who cannot enter the temporary folder of this process.
    Path profile = Files.createTempDirectory("grapevine-browser");
    try (BrowserProxy proxy = new BrowserProxy(addresses, MAX_TRAFFIC, deadline)) {
      ProcessBuilder command =
          new ProcessBuilder(command(browser, url, profile, proxy.port(), userAgent));
      // The scripts of strangers run there, so it gets no secrets of this process.
      command.environment().keySet().retainAll(Set.of("PATH"));
      command.environment().put("HOME", profile.toString());
      Process process = command.redirectError(ProcessBuilder.Redirect.DISCARD).start();
      FutureTask<byte[]> output =
          new FutureTask<>(() -> process.getInputStream().readNBytes(maxSize));
      Thread.ofVirtual().name("grapevine-browser").start(output);
      try {
        byte[] html = output.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        if (html.length == 0) {
          throw new IOException(
              "it printed no page. Run %s --headless --dump-dom about:blank as the user of the worker to see why. In a container it needs user namespaces for its sandbox"
                  .formatted(browser));
        }
        return html;
      } catch (TimeoutException late) {
        throw WorkFailedException.retryable("%s was not rendered within %s".formatted(url, LIMIT));
      } catch (ExecutionException broken) {
        throw new IOException(broken.getCause());
      } finally {
        Stream.concat(process.descendants(), Stream.of(process.toHandle()))
            .toList()
            .forEach(ProcessHandle::destroyForcibly);
        process.waitFor();
      }
    } finally {
      delete(profile);
    }
  }

  private static void delete(Path folder) {
    try {
      FileSystemUtils.deleteRecursively(folder);
    } catch (IOException failed) {
      LOG.debug("The profile of a browser was not deleted", failed);
    }
  }

  private static List<String> command(
      Path browser, String url, Path profile, int proxyPort, String agent) {
    return List.of(
        browser.toString(),
        "--user-agent=" + agent,
        "--headless",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--disable-extensions",
        "--disable-background-networking",
        "--disable-component-update",
        "--disable-sync",
        "--no-first-run",
        "--mute-audio",
        "--user-data-dir=" + profile,
        // Nothing may pass the proxy: no name look-up, no loopback, no UDP.
        "--proxy-server=socks5://127.0.0.1:" + proxyPort,
        "--proxy-bypass-list=<-loopback>",
        "--host-resolver-rules=MAP * ~NOTFOUND , EXCLUDE 127.0.0.1",
        "--disable-quic",
        // Chromium ignores options that it does not know, and its versions differ in this name.
        "--webrtc-ip-handling-policy=disable_non_proxied_udp",
        "--force-webrtc-ip-handling-policy=disable_non_proxied_udp",
        // Both send multicast DNS to the local network, WebRTC for names that a page chooses.
        "--disable-features=WebRtcHideLocalIpsWithMdns,MediaRouter",
        "--virtual-time-budget=" + SCRIPT_TIME.toMillis(),
        "--dump-dom",
        url);
  }
}
