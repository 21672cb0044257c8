package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDateTime;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Writes the archives of the Python package: those of {@code grapevine-client}, which a peer
 * serves, and the wheel {@code grapevine-run}, which the build makes without any Python.
 *
 * <p>Lock files record the hash of a download, so the bytes of an archive depend only on its files:
 * the entries are sorted, have a fixed date, and are not compressed, since the output of zlib
 * differs between its versions.
 *
 * @see <a href="https://packaging.python.org/specifications/binary-distribution-format/">The wheel
 *     format</a>
 */
public final class PythonArchives {
  /** The version of both distributions, as pyproject.toml has it. */
  public static final String VERSION = "0.1.0";

  /** Follows the name and the version in the file name of a wheel for all systems. */
  public static final String WHEEL_SUFFIX = "-py3-none-any.whl";

  static final String CLIENT = "grapevine_client-" + VERSION;

  /** For the first instant of 1980 the JDK would add a timestamp that depends on the time zone. */
  private static final LocalDateTime DATE = LocalDateTime.of(1980, 2, 1, 0, 0);

  private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");

  private static final String FORMAT =
      """
      Wheel-Version: 1.0
      Generator: grapevine
      Root-Is-Purelib: true
      Tag: py3-none-any
      """;

  private PythonArchives() {}

  static byte[] sources() throws IOException {
    Map<String, byte[]> files = modules();
    files.put("pyproject.toml", pyproject().getBytes(UTF_8));
    files.put("PKG-INFO", clientMetadata().getBytes(UTF_8));
    return zip(CLIENT + "/", files);
  }

  /**
   * Assembles a wheel.
   *
   * @param nameAndVersion such as {@code grapevine_client-0.1.0}
   * @param content the files by their paths in site-packages
   * @param metadata the files of the folder {@code .dist-info}, except WHEEL and RECORD
   */
  public static byte[] wheel(
      String nameAndVersion, Map<String, byte[]> content, Map<String, String> metadata)
      throws IOException {
    String info = nameAndVersion + ".dist-info/";
    Map<String, byte[]> files = new LinkedHashMap<>(new TreeMap<>(content));
    new TreeMap<>(metadata).forEach((name, text) -> files.put(info + name, text.getBytes(UTF_8)));
    files.put(info + "WHEEL", FORMAT.getBytes(UTF_8));
    StringBuilder record = new StringBuilder();
    files.forEach(
        (name, file) -> record.append(name + "," + hash(file) + "," + file.length + "\n"));
    files.put(info + "RECORD", (record + info + "RECORD,,\n").getBytes(UTF_8));
    return zip("", files);
  }

  private static String hash(byte[] content) {
    try {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(content);
      return "sha256=" + Base64.getUrlEncoder().withoutPadding().encodeToString(digest);
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError("Every JDK has SHA-256", impossible);
    }
  }

  /** The files of the import package, which has no subpackages, sorted by their paths. */
  public static Map<String, byte[]> modules() throws IOException {
    var resolver = new PathMatchingResourcePatternResolver(PythonArchives.class.getClassLoader());
    Map<String, byte[]> files = new TreeMap<>();
    for (Resource file : resolver.getResources("classpath:python/grapevine/*.*")) {
      files.put("grapevine/" + file.getFilename(), file.getContentAsByteArray());
    }
    return files;
  }

  private static String pyproject() throws IOException {
    return new ClassPathResource("python/pyproject.toml", PythonArchives.class.getClassLoader())
        .getContentAsString(UTF_8);
  }

  /** The core metadata, from the table {@code project} of pyproject.toml. */
  static String clientMetadata() throws IOException {
    String pyproject = pyproject();
    StringBuilder text = new StringBuilder("Metadata-Version: 2.4\n");
    for (Map.Entry<String, String> field :
        List.of(
            Map.entry("Name", "name"),
            Map.entry("Version", "version"),
            Map.entry("Summary", "description"),
            Map.entry("License-Expression", "license"),
            Map.entry("Requires-Python", "requires-python"),
            Map.entry("Requires-Dist", "dependencies"))) {
      Matcher line = Pattern.compile("(?m)^" + field.getValue() + " = (.*\".*)").matcher(pyproject);
      if (!line.find()) {
        throw new IllegalStateException(
            "pyproject.toml needs " + field.getValue() + " on one line");
      }
      QUOTED
          .matcher(line.group(1))
          .results()
          .forEach(value -> text.append(field.getKey() + ": " + value.group(1) + "\n"));
    }
    return text.toString();
  }

  private static byte[] zip(String folder, Map<String, byte[]> files) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var zip = new ZipOutputStream(bytes)) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        var checksum = new CRC32();
        checksum.update(file.getValue());
        var entry = new ZipEntry(folder + file.getKey());
        entry.setMethod(ZipEntry.STORED);
        entry.setSize(file.getValue().length);
        entry.setCrc(checksum.getValue());
        entry.setTimeLocal(DATE);
        zip.putNextEntry(entry);
        zip.write(file.getValue());
      }
    }
    return bytes.toByteArray();
  }
}
