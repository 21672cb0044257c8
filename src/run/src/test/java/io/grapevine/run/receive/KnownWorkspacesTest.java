package io.grapevine.run.receive;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.cli.client.Json;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.run.result.RunResult;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KnownWorkspacesTest {
  private static final String BOX = PeerId.ofPublicKey(new byte[] {1}).toString();
  private static final String NAS = PeerId.ofPublicKey(new byte[] {2}).toString();
  private static final String MODULES = "{'path':'node_modules','bytes':310000000}";

  @TempDir Path folder;

  @Test
  void cacheIsNamedOnceWhenItAppears() throws IOException {
    assertThat(learn(BOX, true, 21, MODULES)).isEqualTo("; stays on box: node_modules (310 MB)");
    assertThat(learn(BOX, false, 3, MODULES)).isEmpty();
  }

  @Test
  void machineOfTheLastRunIsRemembered() throws IOException {
    learn(BOX, true, 20, MODULES);
    learn(NAS, true, 20, "");

    assertThat(known().last().map(PeerId::toString)).contains(NAS);
  }

  @Test
  void missingCachesAreNamedAtTheStartElsewhereAndAtTheEndOfAColdRunAtTheWarmMachine()
      throws IOException {
    learn(BOX, true, 21, MODULES);

    assertThat(known().missingAt(BOX, "box")).isEmpty();
    assertThat(known().missingAt(NAS, "nas"))
        .containsExactly("nas lacks what earlier runs have left elsewhere: node_modules");
    assertThat(known().missedBy(result(NAS, true, 1, ""), true)).isEmpty();
    assertThat(known().missedBy(result(BOX, true, 1, ""), true))
        .containsExactly(
            "the workspace on box is new, and lacks what earlier runs had: node_modules");
  }

  @Test
  void damagedFileKnowsNoMachine() throws IOException {
    Files.writeString(folder.resolve("memory"), "[{\"peer");

    assertThat(known().machines()).isEmpty();
  }

  private KnownWorkspaces known() {
    return new KnownWorkspaces(folder.resolve("memory"), new Project(folder, ""));
  }

  private String learn(String peer, boolean isCold, int seconds, String caches) throws IOException {
    return known().learn(result(peer, isCold, seconds, caches));
  }

  private static RunResult result(String peer, boolean isCold, int seconds, String caches)
      throws IOException {
    String json =
        "{'exitCode':0,'machine':'box','peerId':'%s','cold':%b,'seconds':%d,'caches':[%s]}"
            .formatted(peer, isCold, seconds, caches);
    return RunResult.of(Json.read(json.replace('\'', '"').getBytes(UTF_8)));
  }
}
