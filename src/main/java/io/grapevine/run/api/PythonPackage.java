package io.grapevine.run.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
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
 * Serves the Python package that fits this peer, as a wheel and as a source archive.
 *
 * <p>Lock files record the hash of a download, so the bytes of both archives depend only on the
 * sources: the entries are sorted, have a fixed date, and are not compressed, since the output of
 * zlib differs between its versions. The wheel is assembled here so that the build needs no Python.
 *
 * @see <a href="https://packaging.python.org/specifications/binary-distribution-format/">The wheel
 *     format</a>
 */
final class PythonPackage extends HttpServlet {
  private static final String NAME_AND_VERSION = "grapevine_client-0.1.0";

  /** The source archive. Its address names no version, so scripts can rely on it. */
  static final String SOURCES = "/python.zip";

  /** The wheel. Installers read the name and the version from its file name. */
  static final String WHEEL = "/python/" + NAME_AND_VERSION + "-py3-none-any.whl";

  /** For the first instant of 1980 the JDK would add a timestamp that depends on the time zone. */
  private static final LocalDateTime DATE = LocalDateTime.of(1980, 2, 1, 0, 0);

  private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");

  @Override
  protected void doGet(HttpServletRequest request, HttpServletResponse response)
      throws IOException {
    byte[] archive = request.getServletPath().equals(WHEEL) ? wheel() : sources();
    response.setContentType("application/zip");
    response.setContentLength(archive.length);
    response.getOutputStream().write(archive);
  }

  private static byte[] sources() throws IOException {
    Map<String, byte[]> files = modules();
    files.put("pyproject.toml", pyproject().getBytes(UTF_8));
    files.put("PKG-INFO", metadata());
    return zip(NAME_AND_VERSION + "/", files);
  }

  private static byte[] wheel() throws IOException {
    String info = NAME_AND_VERSION + ".dist-info/";
    String format =
        """
        Wheel-Version: 1.0
        Generator: grapevine
        Root-Is-Purelib: true
        Tag: py3-none-any
        """;
    Map<String, byte[]> files = new LinkedHashMap<>(modules());
    files.put(info + "METADATA", metadata());
    files.put(info + "WHEEL", format.getBytes(UTF_8));
    StringBuilder record = new StringBuilder();
    files.forEach(
        (name, content) -> record.append(name + "," + hash(content) + "," + content.length + "\n"));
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
  private static Map<String, byte[]> modules() throws IOException {
    var resolver = new PathMatchingResourcePatternResolver(PythonPackage.class.getClassLoader());
    Map<String, byte[]> files = new TreeMap<>();
    for (Resource file : resolver.getResources("classpath:python/grapevine/*.*")) {
      files.put("grapevine/" + file.getFilename(), file.getContentAsByteArray());
    }
    return files;
  }

  private static String pyproject() throws IOException {
    return new ClassPathResource("python/pyproject.toml", PythonPackage.class.getClassLoader())
        .getContentAsString(UTF_8);
  }

  /** The core metadata, from the table {@code project} of pyproject.toml. */
  private static byte[] metadata() throws IOException {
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
    return text.toString().getBytes(UTF_8);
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
