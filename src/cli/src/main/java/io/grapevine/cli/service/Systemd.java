package io.grapevine.cli.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.grapevine.cli.client.Terminal;
import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A service of the user's own systemd instance.
 *
 * <p>That instance ends with the user's last session, unless the user has <em>lingering</em>. Most
 * systems let users turn it on for themselves. Where that is refused, the service is still the best
 * choice on a desktop. Over SSH it would end with the connection, so a plain process is used there.
 *
 * @see <a href="https://www.freedesktop.org/software/systemd/man/systemd.service.html">Units</a>
 */
record Systemd(Launch launch, Terminal terminal, Programs programs) implements ServiceManager {
  /** A line of a unit loses its last spaces, and a backslash at its end joins the next line. */
  private static final Pattern UNFIT = Pattern.compile("\\p{Cc}|[ \\\\]$");

  @Override
  public String id() {
    return "systemd";
  }

  @Override
  public boolean isAvailable() {
    Programs.Result manager = programs.run("systemctl", "--user", "show-environment");
    // With another HOME, as in a test, the user's real instance must be left alone.
    if (!manager.isOk() || manager.output().lines().noneMatch(this::isOwnHome)) {
      return false;
    }
    if (!launch.hasNoPathWith(UNFIT, terminal)) {
      return false;
    }
    if (!lingers()) {
      programs.run("loginctl", "--no-ask-password", "enable-linger", user());
    }
    if (terminal.variable("SSH_CONNECTION").isEmpty() || lingers()) {
      return true;
    }
    terminal.say(
        "systemd would stop the peer when you log out, so it is not used. To change that: %s"
            .formatted(lingerCommand() + " && grapevine start"));
    return false;
  }

  /** systemd quotes a value with unusual characters as {@code $'...'}. */
  private boolean isOwnHome(String line) {
    String value = line.replaceFirst("^HOME=\\$'(.*)'$", "HOME=$1");
    return value.equals("HOME=" + terminal.home());
  }

  private boolean lingers() {
    return programs
        .run("loginctl", "show-user", user(), "--property=Linger")
        .output()
        .equals("Linger=yes");
  }

  private static String user() {
    return System.getProperty("user.name");
  }

  private static String lingerCommand() {
    return "sudo loginctl enable-linger " + user();
  }

  @Override
  public String start() throws IOException {
    Files.createDirectories(directory());
    SecretFile.replace(directory().resolve(unit()), text().getBytes(UTF_8));
    programs.require("systemctl", "--user", "daemon-reload");
    programs.run("systemctl", "--user", "reset-failed", unit());
    programs.require("systemctl", "--user", "enable", "--now", unit());
    if (terminal.variable("WSL_DISTRO_NAME").isPresent()) {
      return PeerService.runs("whenever WSL runs, which stops with its last terminal");
    }
    return lingers()
        ? PeerService.runs("also after a restart")
        : PeerService.runs("while you are logged in") + " To keep it on: " + lingerCommand();
  }

  private String text() {
    return """
    # grapevine start writes this file, and grapevine stop deletes it.
    # To change something, use: systemctl --user edit %s
    [Unit]
    Description=Grapevine peer
    StartLimitIntervalSec=600
    StartLimitBurst=10

    [Service]
    ExecStart=%s
    WorkingDirectory=%s
    %sStandardOutput=append:%s
    StandardError=inherit
    Restart=on-failure
    RestartSec=5
    SuccessExitStatus=143
    TimeoutStopSec=%s
    # Commands go on while the peer restarts, and one that runs out of memory does not stop the peer.
    KillMode=process
    OOMPolicy=continue
    # Each run gets a cgroup. Versions before 254 ignore the second line.
    Delegate=memory pids
    DelegateSubgroup=peer

    [Install]
    WantedBy=default.target
    """
        .formatted(
            launch.name(),
            launch.peerCommand().stream()
                .map(word -> quoted(word.replace("$", "$$")))
                .collect(joining(" ")),
            withoutSpecifiers(launch.folder()),
            launch.variables().entrySet().stream()
                .map(one -> "Environment=" + quoted(one.getKey() + "=" + one.getValue()) + "\n")
                .collect(joining()),
            withoutSpecifiers(launch.log()),
            PeerProcess.STOP_LIMIT.toSeconds());
  }

  private static String quoted(String word) {
    return '"' + withoutSpecifiers(word).replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  private static String withoutSpecifiers(Object text) {
    return text.toString().replace("%", "%%");
  }

  @Override
  public boolean hasEnded() {
    // While systemd waits to restart a failed service, its state is "activating".
    return !programs.run("systemctl", "--user", "is-active", unit()).isOk();
  }

  @Override
  public void remove() throws IOException {
    // The unit has to exist until the peer has stopped, or systemd would kill the runs, too.
    programs.run("systemctl", "--user", "disable", "--now", unit());
    // A shell from su or sudo cannot reach the instance, so the link may still be there.
    for (String file : List.of("default.target.wants/" + unit(), unit())) {
      Files.deleteIfExists(directory().resolve(file));
    }
    programs.run("systemctl", "--user", "daemon-reload");
    programs.run("systemctl", "--user", "reset-failed", unit());
  }

  private String unit() {
    return launch.name() + ".service";
  }

  /** The instance does not know an {@code XDG_CONFIG_HOME} that only the shell sets. */
  private Path directory() {
    return terminal.home().resolve(".config/systemd/user");
  }
}
