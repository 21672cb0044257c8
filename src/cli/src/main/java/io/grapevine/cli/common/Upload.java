package io.grapevine.cli.common;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.cli.common.Request.Part;
import io.grapevine.files.MediaTypes;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.data.Digest;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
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
        .filter(value -> value.startsWith("@") && !value.startsWith("@@"))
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
        return Optional.of(
            file
                + " is not a regular file that you can read."
                + " For text that begins with @, write @@.");
      }
    }
    return Optional.empty();
  }

  /**
   * Builds the request for payload arguments that have been {@linkplain #findUsageError validated}.
   */
  public Request of(List<String> payload) throws IOException {
    String first = payload.isEmpty() ? "null" : payload.getFirst();
    if (isField(first)) {
      return form(payload);
    }
    Optional<Path> file = fileIn(first, terminal);
    // A JSON file is sent as a plain JSON payload, not as a named file.
    return file.isPresent()
        ? file(file.get(), !MediaTypes.of(file.get().toFile().getName()).equals(Content.JSON))
        : Request.json(
            "POST", first.startsWith("@@") ? JsonText.quoted(first.substring(1)) : first);
  }

  /**
   * Uses a file as the request body. The peer treats the payload as a file only if {@code withName}
   * is true.
   */
  public Request file(Path file, boolean withName) throws IOException {
    String name = file.toFile().getName();
    Request request = Request.post(MediaTypes.of(name), List.of(content(file)));
    String encoded = HexFormat.of().withPrefix("%").formatHex(name.getBytes(UTF_8));
    return withName
        ? request.with("Content-Disposition", "attachment; filename*=UTF-8''" + encoded)
        : request;
  }

  /**
   * Builds a multipart form (RFC 7578) from fields like {@code width=640} or {@code video=@a.mkv}.
   */
  private Request form(List<String> fields) throws IOException {
    String boundary = UUID.randomUUID().toString();
    List<Part> pieces = new ArrayList<>();
    for (String field : fields) {
      String[] pair = field.split("=", 2);
      String head =
          "--%s\r\nContent-Disposition: form-data; name=\"%s\"".formatted(boundary, pair[0]);
      Part value = Part.of(pair[1].replaceFirst("^@@", "@"));
      Path file = fileIn(field, terminal).orElse(null);
      if (file != null) {
        String name = FileEntry.baseName(file.toString());
        Optional<Digest> known = digestIfKnown(file);
        head += "; filename=\"%s\"\r\nContent-Type: %s".formatted(name, MediaTypes.of(name));
        head += known.map(digest -> "\r\nGrapevine-Digest: " + digest).orElse("");
        value = known.isPresent() ? Part.of("") : content(file);
      }
      pieces.addAll(List.of(Part.of(head + "\r\n\r\n"), value, Part.of("\r\n")));
    }
    pieces.add(Part.of("--" + boundary + "--\r\n"));
    return Request.post("multipart/form-data; boundary=" + boundary, pieces);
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
    var missing =
        peer.call(
            "/files/missing", Request.json("POST", "{\"digests\":[\"%s\"]}".formatted(digest)));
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

  private Part content(Path file) throws IOException {
    long size = Files.size(file);
    FileTime modified = Files.getLastModifiedTime(file);
    bar.expect(size);
    return new Part(size, out -> send(file, size, modified, out));
  }

  /** Fails if the file is modified, because the job would get a mix of old and new content. */
  private void send(Path file, long size, FileTime modified, OutputStream out) throws IOException {
    byte[] buffer = new byte[PeerClient.BUFFER_BYTES];
    try (InputStream in = bar.track(Files.newInputStream(file))) {
      for (long left = size; left > 0; ) {
        int count = in.read(buffer, 0, (int) Math.min(buffer.length, left));
        if (count < 0
            || Files.size(file) != size
            || !Files.getLastModifiedTime(file).equals(modified)) {
          throw new FileSystemException(
              file.toString(),
              null,
              "The file changed during the upload. Finish writing it first.");
        }
        out.write(buffer, 0, count);
        left -= count;
      }
    }
  }
}
