package io.grapevine.run.sandbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.run.supervisor.Runner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the settings of systems that are made up of files. */
class SandboxProbeTest {
  @TempDir private Path root;

  @ParameterizedTest
  @CsvSource({
    "proc/sys/kernel/apparmor_restrict_unprivileged_userns, 1, apparmor_parser",
    "proc/sys/kernel/unprivileged_userns_clone, 0, kernel.unprivileged_userns_clone=1",
    "proc/sys/user/max_user_namespaces, 0, user.max_user_namespaces="
  })
  void remedyNamesTheSettingThatClosesUserNamespaces(String file, String value, String remedy)
      throws IOException {
    write(file, value);

    assertThat(new SandboxProbe(Runner.LINUX, root).remedy()).get().asString().contains(remedy);
  }

  @ParameterizedTest
  @ValueSource(strings = {"proc/sys/fs/binfmt_misc/WSLInterop", "run/WSL/1_interop"})
  void wslHasNoSandboxWhileItStartsWindowsPrograms(String sign) throws IOException {
    write(sign, "enabled");
    write("etc/wsl.conf", "[interop]\nappendWindowsPath=false\n[automount]\nenabled=false");
    SandboxProbe probe = new SandboxProbe(Runner.LINUX, root);

    assertThat(probe.fault(SandboxLevel.ISOLATED)).get().asString().contains("Windows programs");
    assertThat(probe.fault(SandboxLevel.RESTRICTED)).get().asString().contains("Windows programs");
    assertThat(probe.remedy()).get().asString().contains("wsl.conf");
  }

  @Test
  void wslWithoutInteroperabilityNeedsNoChange() throws IOException {
    write("run/WSL/1_interop", "");
    write("etc/wsl.conf", "[boot]\nsystemd=true\n[interop]\nenabled = false");

    assertThat(new SandboxProbe(Runner.LINUX, root).remedy().orElse("")).doesNotContain("wsl.conf");
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(root.resolve(name).getParent());
    Files.writeString(root.resolve(name), text + "\n");
  }
}
