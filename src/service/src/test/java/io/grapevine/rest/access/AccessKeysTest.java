package io.grapevine.rest.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.identity.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AccessKeysTest {
  private static final String KEY = "0123456789abcdef";

  @TempDir Path directory;

  @Test
  void ownKeyExistsAloneAndBesideOtherKeys() {
    assertThat(new Access(properties(false, Map.of())).ownKey()).isNotNull();
    assertThat(new Access(properties(false, key(KEY))).ownKey()).isNotNull();
  }

  @Test
  void keyLosesTheWhitespaceAtItsEnds() {
    assertThat(new Access(properties(false, key(" " + KEY + "\r\n"))).find(KEY)).isNotNull();
  }

  @Test
  void keyThatAllUsersMayReadStopsTheStart() throws IOException {
    SecretFile.replace(file(), KEY.getBytes(UTF_8));
    Files.setPosixFilePermissions(file(), PosixFilePermissions.fromString("rw-r--r--"));

    assertThatThrownBy(() -> new Access(properties(false, Map.of())))
        .hasMessageContaining("All users may read the key");
  }

  @Test
  void keyMadeAtTheFirstStartIsKept() throws IOException {
    Access first = new Access(properties(false, Map.of()));
    Access second = new Access(properties(false, Map.of()));

    assertThat(first.isOpen()).isFalse();
    // 26 characters of 5 bits.
    assertThat(first.ownKey()).matches("[0-9a-z]{26}").isEqualTo(second.ownKey());
    assertThat(first.find(String.valueOf(second.ownKey()))).isNotNull();
    assertThat(first.find("wrong")).isNull();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file())))
        .isEqualTo("rw-------");
    try (var files = Files.list(file().getParent())) {
      assertThat(files).containsExactly(file());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "short"})
  void keyFileWithoutAKeyStopsTheStart(String content) throws IOException {
    SecretFile.replace(file(), content.getBytes(UTF_8));

    assertThatThrownBy(() -> new Access(properties(false, Map.of())))
        .hasMessageContaining("does not contain a key");
  }

  @Test
  void openPeerMakesNoKey() {
    Access open = new Access(properties(true, Map.of()));

    assertThat(open.isOpen()).isTrue();
    assertThat(open.ownKey()).isNull();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void openPeerWithKeysIsRefused() {
    assertThatThrownBy(() -> properties(true, key(KEY)))
        .hasMessageContaining("grapevine.access.open");
  }

  @Test
  void keyWithFewerRightsCannotShareTheJobsOfTheOwnKey() {
    var key = new AccessProperties.Key(KEY, AccessLevel.READ);

    assertThatThrownBy(() -> properties(false, Map.of("admin", key)))
        .hasMessageContaining("grapevine.access.keys.admin.right");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "short", "0123456789 abcdef", "0123456789äbcdef"})
  void keyWithIllegalCharactersIsRefused(String key) {
    assertThatThrownBy(() -> properties(false, key(key)))
        .hasMessageContaining("grapevine.access.keys.ci.key")
        .hasMessageNotContaining("0123456789");
  }

  @Test
  void callbackSecretsDifferByClientAndAreTheSameAtAllReplicas() {
    var keys =
        Map.of(
            "ops", new AccessProperties.Key(KEY, AccessLevel.ADMIN),
            "ci", new AccessProperties.Key(KEY + "2", AccessLevel.SUBMIT));
    List<String> clients = List.of("ops", "ci", "admin", "oidc:ann", "oidc:bob");

    assertThat(secrets("one", false, keys, clients))
        .doesNotHaveDuplicates()
        .allMatch(secret -> secret.matches("whsec_[A-Za-z0-9+/]{43}="))
        .isEqualTo(secrets("other", false, keys, clients))
        .doesNotContainAnyElementsOf(secrets("stranger", false, Map.of(), clients));
  }

  @Test
  void callbackSecretOfAPeerWithoutKeysIsOneForAllAndItsOwn() {
    List<String> clients = List.of("127.0.0.1", "10.0.0.7");

    assertThat(secrets("one", true, Map.of(), clients))
        .containsOnly(secrets("one", true, Map.of(), clients).getFirst())
        .doesNotContainAnyElementsOf(secrets("other", true, Map.of(), clients));
  }

  private List<String> secrets(
      String peer, boolean open, Map<String, AccessProperties.Key> keys, List<String> clients) {
    Path file = directory.resolve(peer).resolve("access.key");
    Access access = new Access(new AccessProperties(open, file, keys));
    return clients.stream().map(access::callbackSecret).toList();
  }

  private Path file() {
    return directory.resolve("data/access.key");
  }

  private static Map<String, AccessProperties.Key> key(@Nullable String key) {
    return Map.of("ci", new AccessProperties.Key(key, AccessLevel.READ));
  }

  private AccessProperties properties(boolean open, Map<String, AccessProperties.Key> keys) {
    return new AccessProperties(open, file(), keys);
  }
}
