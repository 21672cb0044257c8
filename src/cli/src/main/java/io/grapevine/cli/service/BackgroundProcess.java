package io.grapevine.cli.service;

import static java.util.stream.Collectors.joining;

import io.grapevine.cli.client.Terminal;
import io.grapevine.cli.launcher.Installer;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A process that is detached from the terminal, for a machine without a service manager. Nothing
 * starts it again after a crash or a restart of the machine.
 */
final class BackgroundProcess implements ServiceManager {
  /** A new session gets no signals of the terminal. macOS has no program for that. */
  private static final String DETACH =
      "if command -v setsid >/dev/null; then exec setsid \"$@\"; else exec nohup \"$@\"; fi";

  /** The environment variables that cron does not set as the user's shell does. */
  private static final String LACKING_IN_CRON = "PATH|XDG_\\w+|CUDA_VISIBLE_DEVICES|DOCKER_HOST";

  private final Launch launch;
  private final Terminal terminal;
  private @Nullable Process process;

  BackgroundProcess(Launch launch, Terminal terminal) {
    this.launch = launch;
    this.terminal = terminal;
  }

  @Override
  public String id() {
    return "process";
  }

  @Override
  public boolean isAvailable() {
    return true;
  }

  @Override
  public String start() throws IOException {
    List<String> words = new ArrayList<>(List.of("/bin/sh", "-c", DETACH, "sh"));
    words.addAll(launch.peerCommand());
    ProcessBuilder builder = new ProcessBuilder(words).directory(launch.folder().toFile());
    builder.environment().clear();
    builder.environment().putAll(terminal.environment());
    builder.environment().keySet().removeIf(KeptSettings::isForeign);
    builder.environment().putAll(launch.variables());
    process =
        builder
            .redirectInput(Redirect.DISCARD.file())
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(launch.log().toFile()))
            .start();
    return PeerService.runs("until this machine restarts")
        + "\nTo start it after each reboot, add this line with crontab -e:\n"
        + crontabLine();
  }

  private String crontabLine() {
    String variables =
        launch.variables().entrySet().stream()
            .filter(one -> one.getKey().matches(LACKING_IN_CRON))
            .map(one -> one.getKey() + "=" + Installer.quoted(one.getValue()) + " ")
            .collect(joining());
    String command =
        launch.command("start", "--background").stream()
            .map(Installer::quoted)
            .collect(joining(" "));
    // In a crontab, a plain percent sign ends the command.
    return "@reboot cd %s && %s >/dev/null"
        .formatted(Installer.quoted(launch.folder()), variables + command)
        .replace("%", "\\%");
  }

  @Override
  public boolean hasEnded() {
    return process == null || !process.isAlive();
  }

  @Override
  public void remove() {
    // Nothing is registered.
  }
}
