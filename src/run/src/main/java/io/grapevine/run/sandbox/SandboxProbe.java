package io.grapevine.run.sandbox;

import io.grapevine.run.supervisor.Runner;
import io.grapevine.run.system.InstalledPrograms;
import io.grapevine.run.system.Landlock;
import io.grapevine.run.system.Linux;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds out which levels work on this machine by running a command in them, and what would help.
 */
public final class SandboxProbe {

  private static final String APPARMOR_PROFILE =
      "echo 'abi <abi/4.0>, profile bwrap /usr/bin/bwrap flags=(unconfined) { userns, }' | sudo tee"
          + " /etc/apparmor.d/bwrap && sudo apparmor_parser -r /etc/apparmor.d/bwrap";

  private static final List<String> INSTALLERS =
      List.of("apt install", "dnf install", "zypper install", "pacman -S");

  private static final Pattern INTEROP_OFF =
      Pattern.compile("(?im)^\\[interop][^\\[]*^\\s*enabled\\s*=\\s*false");

  private final Runner runner;
  private final Path root;

  /**
   * @param root where the settings of the system are; {@code /} except in tests
   */
  public SandboxProbe(Runner runner, Path root) {
    this.runner = runner;
    this.root = root;
  }

  /** Why a level does not work now, as a clause; empty if it does. Takes some milliseconds. */
  public Optional<String> fault(SandboxLevel level) {
    if (level != SandboxLevel.NONE && runner != Runner.LINUX) {
      return Optional.of("Grapevine has one only for Linux on x86-64 and Arm");
    }
    if (level != SandboxLevel.NONE && startsWindowsPrograms()) {
      return Optional.of("WSL lets a command start Windows programs, which no sandbox holds");
    }
    if (level == SandboxLevel.RESTRICTED && Landlock.VERSION < Landlock.USABLE) {
      return Optional.of("this kernel lacks the Landlock of Linux 5.19");
    }
    try (TrialCommand trial = new TrialCommand(runner, level)) {
      return tryCommand(level, trial);
    } catch (IOException refused) {
      return Optional.of(String.valueOf(refused.getMessage()));
    }
  }

  /** The command has to write in its project, and in a sandbox must not read the file beside it. */
  private Optional<String> tryCommand(SandboxLevel level, TrialCommand trial) throws IOException {
    Path secret = Files.createFile(trial.directory.resolve("secret"));
    String script = "true >file" + (level == SandboxLevel.NONE ? "" : " && ! true <\"$0\"");
    trial.start(List.of("/bin/sh", "-c", script, secret.toString()), false, Optional.empty());
    return trial.awaitEnd().equals(OptionalInt.of(0))
        ? Optional.empty()
        : Optional.of(trial.supervisor.firstError());
  }

  /**
   * The shell command that is most likely to make {@code isolated} work; empty if none is known.
   */
  public Optional<String> remedy() {
    if (runner != Runner.LINUX) {
      return Optional.empty();
    }
    List<String> steps = new ArrayList<>();
    if (InstalledPrograms.find(IsolatedSandbox.PROGRAM).isEmpty()) {
      INSTALLERS.stream()
          .filter(installer -> InstalledPrograms.find(installer.split(" ", 2)[0]).isPresent())
          .findFirst()
          .ifPresent(installer -> steps.add("sudo " + installer + " bubblewrap"));
    }
    if (read("proc/sys/kernel/apparmor_restrict_unprivileged_userns").equals("1")
        && !Files.exists(root.resolve("etc/apparmor.d/bwrap"))) {
      steps.add(APPARMOR_PROFILE);
    }
    if (read("proc/sys/kernel/unprivileged_userns_clone").equals("0")) {
      steps.add(sysctl("kernel.unprivileged_userns_clone=1"));
    }
    if (read("proc/sys/user/max_user_namespaces").equals("0")) {
      steps.add(sysctl("user.max_user_namespaces=10000"));
    }
    if (startsWindowsPrograms()) {
      steps.add(
          "printf '\\n"
              + "[interop]\\n"
              + "enabled=false\\n"
              + "' | sudo tee -a /etc/wsl.conf && wsl.exe --shutdown");
    }
    return steps.isEmpty() ? Optional.empty() : Optional.of(String.join(" && ", steps));
  }

  private static String sysctl(String setting) {
    return "echo %s | sudo tee -a /etc/sysctl.d/60-userns.conf && sudo sysctl --system"
        .formatted(setting);
  }

  /**
   * Whether this is WSL with interoperability. The entry in {@code binfmt_misc} can be missing
   * while {@code /init} still starts Windows programs, so the setting has to be off as well.
   */
  private boolean startsWindowsPrograms() {
    boolean isRegistered =
        Stream.of("WSLInterop", "WSLInterop-late")
            .anyMatch(name -> read("proc/sys/fs/binfmt_misc/" + name).startsWith("enabled"));
    return isRegistered
        || (Files.isDirectory(root.resolve("run/WSL"))
            && !INTEROP_OFF.matcher(read("etc/wsl.conf")).find());
  }

  private String read(String file) {
    return Linux.read(root.resolve(file)).strip();
  }
}
