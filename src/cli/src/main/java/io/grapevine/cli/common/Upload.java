package io.grapevine.cli.common;

import static java.net.http.HttpRequest.BodyPublishers.ofString;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URLConnection;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Builds the request for a payload. Files are streamed from the disk.
 *
 * @param digests the digests of the files that the caller has already hashed
 */
public record Upload(
    Terminal terminal, PeerClient peer, ProgressBar bar, Map<Path, Digest> digests) {
  private static final Pattern FIELD_NAME = Pattern.compile("(?U)^\\w[\\w.\\[\\]-]*=");

  /**
   * Files up to this size are always uploaded, because that costs no more than checking whether the
   * peer already has them.
   */
  private static final int MAX_ALWAYS_SENT = 64 << 10;

  public static boolean isField(String word) {
    return FIELD_NAME.matcher(word).find();
  }

  /** Returns the file referenced by an argument of the form {@code @FILE} or {@code NAME=@FILE}. */
  public static Optional<Path> fileIn(String word, Terminal terminal) {
    return Optional.of(FIELD_NAME.matcher(word).replaceFirst(""))
        .filter(value -> value.startsWith("@"))
        .map(value -> terminal.folder().resolve(value.substring(1)));
  }

  /** Validates the payload arguments, and returns an error message if they are invalid. */
  public static Optional<String> findUsageError(List<String> payload, Terminal terminal) {
    for (String word : payload) {

      boolean isEntirePayload = word.startsWith("@") || JsonText.isValue(word.getBytes(UTF_8));
      if (isEntirePayload ? payload.size() > 1 : !isField(word)) {
        return Optional.of(
            "The payload must be one JSON value, such as '\"text\"' or '{\"size\": 3}', or one"
                + " @FILE, or fields such as video=@a.mkv width=640.");
      }
      Path file = fileIn(word, terminal).orElse(null);
      if (file != null && !(Files.isRegularFile(file) && Files.isReadable(file))) {
        return Optional.of(file + " is not a regular file that you can read.");
      }
    }
    return Optional.empty();
  }

  /**
   * Builds the request for payload arguments that have been {@linkplain #findUsageError validated}.
   */
  public UnaryOperator<HttpRequest.Builder> of(List<String> payload) throws IOException {
    String first = payload.isEmpty() ? "null" : payload.getFirst();
    if (isField(first)) {
      return form(payload);
    }
    Optional<Path> file = fileIn(first, terminal);
    // A JSON file is sent as a plain JSON payload, not as a named file.
    return file.isPresent()
        ? file(file.get(), !mediaType(file.get().toFile().getName()).equals(Content.JSON))
        : json(first);
  }

  public static UnaryOperator<HttpRequest.Builder> json(String text) {
    return request -> request.header("Content-Type", Content.JSON).POST(ofString(text));
  }

  /**
   * Uses a file as the request body. The peer treats the payload as a file only if {@code withName}
   * is true.
   */
  public UnaryOperator<HttpRequest.Builder> file(Path file, boolean withName) throws IOException {
    String name = file.toFile().getName();
    BodyPublisher body = content(file);
    return request -> {
      if (withName) {
        String encoded = HexFormat.of().withPrefix("%").formatHex(name.getBytes(UTF_8));
        request.header("Content-Disposition", "attachment; filename*=UTF-8''" + encoded);
      }
      return request.header("Content-Type", mediaType(name)).POST(body);
    };
  }

  /**
   * Builds a multipart form (RFC 7578) from fields like {@code width=640} or {@code video=@a.mkv}.
   */
  private UnaryOperator<HttpRequest.Builder> form(List<String> fields) throws IOException {
    String boundary = UUID.randomUUID().toString();
    List<BodyPublisher> pieces = new ArrayList<>();
    for (String field : fields) {
      String[] pair = field.split("=", 2);
      String head =
          "--%s\r\nContent-Disposition: form-data; name=\"%s\"".formatted(boundary, pair[0]);
      BodyPublisher value = ofString(pair[1]);
      if (pair[1].startsWith("@")) {
        Path file = terminal.folder().resolve(pair[1].substring(1));
        String name = FileEntry.baseName(file.toString());
        Optional<Digest> known = digestIfKnown(file);
        head += "; filename=\"%s\"\r\nContent-Type: %s".formatted(name, mediaType(name));
        head += known.map(digest -> "\r\nGrapevine-Digest: " + digest).orElse("");
        value = known.isPresent() ? BodyPublishers.noBody() : content(file);
      }
      pieces.addAll(List.of(ofString(head + "\r\n\r\n"), value, ofString("\r\n")));
    }
    pieces.add(ofString("--" + boundary + "--\r\n"));
    BodyPublisher body = BodyPublishers.concat(pieces.toArray(BodyPublisher[]::new));
    return it -> it.header("Content-Type", "multipart/form-data; boundary=" + boundary).POST(body);
  }

  private Optional<Digest> digestIfKnown(Path file) throws IOException {
    if (Files.size(file) <= MAX_ALWAYS_SENT) {
      return Optional.empty();
    }
    Digest digest = digests.get(file);
    if (digest == null) {
      try (var reading = new ProgressBar(terminal, "Reading")) {
        reading.expect(Files.size(file));
        digest = copy(reading.track(Files.newInputStream(file)), OutputStream.nullOutputStream());
      }
    }
    var missing = peer.call("/files/missing", json("{\"digests\":[\"%s\"]}".formatted(digest)));
    return missing.path("digests").isEmpty() ? Optional.of(digest) : Optional.empty();
  }

  public static Digest digestOf(Path file) throws IOException {
    return copy(Files.newInputStream(file), OutputStream.nullOutputStream());
  }

  /** Copies a stream and closes it. Returns the digest of its bytes. */
  static Digest copy(InputStream source, OutputStream target) throws IOException {
    MessageDigest hash = Digest.sha256();
    byte[] buffer = new byte[PeerClient.BUFFER_BYTES];
    try (source) {
      for (int count; (count = source.read(buffer)) >= 0; ) {
        hash.update(buffer, 0, count);
        target.write(buffer, 0, count);
      }
    }
    return Digest.ofDigest(hash.digest());
  }

  private BodyPublisher content(Path file) throws IOException {
    long size = Files.size(file);
    bar.expect(size);
    return size == 0
        ? BodyPublishers.noBody()
        : BodyPublishers.fromPublisher(BodyPublishers.ofInputStream(() -> open(file, size)), size);
  }

  /**
   * Opens a file for reading. Reads fail if the file is modified, because the job would otherwise
   * receive a mix of old and new content.
   */
  private InputStream open(Path file, long size) {
    try {
      FileTime modified = Files.getLastModifiedTime(file);
      return new FilterInputStream(bar.track(Files.newInputStream(file))) {
        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
          int count = super.read(buffer, offset, length);
          if (Files.size(file) != size || !Files.getLastModifiedTime(file).equals(modified)) {
            throw new FileSystemException(
                file.toString(),
                null,
                "The file changed during the upload. Finish writing it first.");
          }
          return count;
        }
      };
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  private static String mediaType(String name) {
    return Objects.requireNonNullElse(URLConnection.guessContentTypeFromName(name), Content.BINARY);
  }
}
