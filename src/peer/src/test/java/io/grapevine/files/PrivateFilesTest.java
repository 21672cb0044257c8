package io.grapevine.files;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "files have no modes there")
class PrivateFilesTest {
  @TempDir private Path home;

  @BeforeEach
  void createData() throws IOException {
    PrivateFiles.createDirectories(home.resolve("data"));
    Files.createFile(home.resolve("data/network.keys"));
    Files.createSymbolicLink(home.resolve("data/link"), Files.createFile(home.resolve("target")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"data", "data/network.keys", "target"})
  void pathThatOthersMayWriteIsRefused(String name) throws IOException {
    Files.setPosixFilePermissions(home.resolve(name), PosixFilePermissions.fromString("rwxr-xrwx"));

    assertThatThrownBy(this::open)
        .isInstanceOf(UnsafeFileException.class)
        .hasMessageContaining("chmod go-w");
  }

  @ParameterizedTest
  @ValueSource(strings = {"data", "data/network.keys", "data/link", "target"})
  void pathOfAnotherUserIsRefused(String name) throws IOException {
    giveAway(name, "unix:uid");

    assertThatThrownBy(this::open)
        .isInstanceOf(UnsafeFileException.class)
        .hasMessageContaining("belongs to the user");
  }

  @Test
  void directoryMayBeWritableForTheOwnGroupOnly() throws IOException {
    Files.setPosixFilePermissions(
        home.resolve("data"), PosixFilePermissions.fromString("rwxrwxr-x"));
    assertThatNoException().isThrownBy(this::open);

    giveAway("data", "unix:gid");

    assertThatThrownBy(this::open).isInstanceOf(UnsafeFileException.class);
  }

  private void giveAway(String name, String attribute) throws IOException {
    assumeTrue(Files.getOwner(home).getName().equals("root"), "only root can give a file away");
    Files.setAttribute(home.resolve(name), attribute, 4321, LinkOption.NOFOLLOW_LINKS);
  }

  private void open() throws IOException {
    PrivateFiles.createDirectories(home.resolve("data"));
  }
}
