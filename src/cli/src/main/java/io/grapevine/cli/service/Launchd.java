package io.grapevine.cli.service;

import static io.grapevine.cli.service.Xml.element;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.grapevine.cli.client.Terminal;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * A launch agent of macOS, which runs while the user is logged in at the screen. See {@code man
 * launchd.plist}.
 */
record Launchd(Launch launch, Terminal terminal, Programs programs) implements ServiceManager {
  /** Before the first end, launchd prints "last exit code = (never exited)". */
  private static final Pattern ENDED = Pattern.compile("last exit code = \\d|last terminating");

  /** XML cannot have most control characters. */
  private static final Pattern UNFIT = Pattern.compile("\\p{Cc}");

  @Override
  public String id() {
    return "launchd";
  }

  /** Over SSH the domain exists only if the user is logged in at the screen, too. */
  @Override
  public boolean isAvailable() {
    return programs.run("launchctl", "print", domain()).isOk()
        && launch.hasNoPathWith(UNFIT, terminal);
  }

  @Override
  public String start() throws IOException {
    Files.createDirectories(file().resolveSibling(""));
    SecretFile.replace(file(), text().getBytes(UTF_8));
    programs.run("launchctl", "enable", service());
    programs.require("launchctl", "bootstrap", domain(), file().toString());
    return PeerService.runs("whenever you are logged in");
  }

  /**
   * {@code AbandonProcessGroup} lets runs go on while the peer restarts. Without the {@code
   * ProcessType}, macOS would throttle the peer and its runs.
   */
  private String text() {
    return """
    <?xml version="1.0" encoding="UTF-8"?>
    <!-- grapevine start writes this file, and grapevine stop deletes it. -->
    <plist version="1.0">
    <dict>
      <key>Label</key>%s
      <key>ProgramArguments</key><array>%s</array>
      <key>WorkingDirectory</key>%s
      <key>EnvironmentVariables</key><dict>%s</dict>
      <key>StandardOutPath</key>%s
      <key>StandardErrorPath</key>%<s
      <key>RunAtLoad</key><true/>
      <key>KeepAlive</key><dict><key>SuccessfulExit</key><false/></dict>
      <key>ExitTimeOut</key><integer>%s</integer>
      <key>AbandonProcessGroup</key><true/>
      <key>ProcessType</key><string>Interactive</string>
    </dict>
    </plist>
    """
        .formatted(
            element("string", label()),
            launch.peerCommand().stream().map(word -> element("string", word)).collect(joining()),
            element("string", launch.folder()),
            launch.variables().entrySet().stream()
                .map(one -> element("key", one.getKey()) + element("string", one.getValue()))
                .collect(joining()),
            element("string", launch.log()),
            PeerProcess.STOP_LIMIT.toSeconds());
  }

  @Override
  public boolean hasEnded() {
    Programs.Result state = programs.run("launchctl", "print", service());
    return !state.isOk() || ENDED.matcher(state.output()).find();
  }

  @Override
  public void remove() throws IOException {
    String service = service();
    programs.run("launchctl", "bootout", service);
    // bootout may return before the peer has ended, and until then bootstrap would fail.
    Polling.until(
        () -> !programs.run("launchctl", "print", service).isOk(),
        PeerProcess.STOP_LIMIT.plus(Duration.ofSeconds(5)));
    Files.deleteIfExists(file());
  }

  private String label() {
    return "io." + launch.name() + ".peer";
  }

  private String domain() {
    return "gui/" + programs.run("id", "-u").output();
  }

  private String service() {
    return domain() + "/" + label();
  }

  private Path file() {
    return terminal.home().resolve("Library/LaunchAgents").resolve(label() + ".plist");
  }
}
