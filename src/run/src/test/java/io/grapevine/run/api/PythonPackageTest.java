package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.rest.RestTest;
import java.io.ByteArrayInputStream;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Import;

/** The archives as files. src/test/system/clients/check installs them with pip and uv. */
@Import(RunSlice.class)
@Tag("slow")
class PythonPackageTest extends RestTest {
  private static final Path PROJECT = Path.of("src/run/src/main/python");

  @ParameterizedTest
  @ValueSource(strings = {PythonPackage.SOURCES, PythonPackage.WHEEL})
  void archiveDependsOnNeitherTheClockNorTheTimeZone(String path) throws Exception {
    try (var zip = new ZipInputStream(new ByteArrayInputStream(download(path)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        assertThat(entry.getTimeLocal()).isEqualTo(LocalDateTime.of(1980, 2, 1, 0, 0));
        assertThat(entry.getExtra()).as("an extended timestamp").isNull();
      }
    }
    assertThat(download(path)).isNotEmpty().isEqualTo(download(path));
  }

  @ParameterizedTest
  @ValueSource(strings = {PythonPackage.SOURCES, PythonPackage.WHEEL})
  void archiveHasEveryFileOfThePackageInOrder(String path) throws Exception {
    String folder = path.equals(PythonPackage.WHEEL) ? "" : nameAndVersion() + "/";
    try (Stream<Path> files = Files.walk(PROJECT.resolve("grapevine"))) {
      List<String> expected =
          files
              .filter(file -> file.toString().matches(".*\\.(py|pyi|typed)"))
              .map(file -> folder + PROJECT.relativize(file).toString().replace('\\', '/'))
              .sorted()
              .toList();

      assertThat(expected).contains(folder + "grapevine/py.typed");
      assertThat(List.copyOf(entries(path).keySet())).containsSubsequence(expected);
    }
  }

  @Test
  void wheelIsNamedAsItsMetadataSaysAndRecordsEveryFile() throws Exception {
    Map<String, byte[]> files = entries("/python/" + nameAndVersion() + "-py3-none-any.whl");
    String info = nameAndVersion() + ".dist-info/";
    List<String> record = new ArrayList<>(List.of(info + "RECORD,,"));
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(file.getValue());
      String hash = Base64.getUrlEncoder().withoutPadding().encodeToString(digest);
      if (!file.getKey().equals(info + "RECORD")) {
        record.add(file.getKey() + ",sha256=" + hash + "," + file.getValue().length);
      }
    }

    assertThat(new String(files.get(info + "RECORD"), UTF_8).lines()).hasSameElementsAs(record);
    assertThat(new String(files.get(info + "METADATA"), UTF_8).lines())
        .contains("Name: grapevine-client", "Requires-Python: >=3.9")
        .filteredOn(line -> line.startsWith("Requires-Dist: "))
        .singleElement()
        .asString()
        .contains("cloudpickle");
  }

  private static String nameAndVersion() throws Exception {
    String pyproject = Files.readString(PROJECT.resolve("pyproject.toml"));
    return "grapevine_client-" + pyproject.replaceFirst("(?s).*?\nversion = \"(.*?)\".*", "$1");
  }

  private Map<String, byte[]> entries(String path) throws Exception {
    Map<String, byte[]> files = new LinkedHashMap<>();
    try (var zip = new ZipInputStream(new ByteArrayInputStream(download(path)))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        files.put(entry.getName(), zip.readAllBytes());
      }
    }
    return files;
  }

  private byte[] download(String path) throws Exception {
    var answer = CLIENT.send(to(path).build(), HttpResponse.BodyHandlers.ofByteArray());
    assertThat(answer.statusCode()).isEqualTo(200);
    return answer.body();
  }
}
