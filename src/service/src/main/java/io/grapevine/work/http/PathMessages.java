package io.grapevine.work.http;

import io.grapevine.files.Workspace;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * Encodes the payloads and results exchanged between a peer and the Python processes that it
 * started. Both can access the attempt's {@link Workspace}, so a message contains file paths
 * instead of file contents. A message is one line of JSON, followed by the value's body:
 *
 * <pre>
 * {"folder":"file:///…","mediaType":"application/json","files":[{"place":"/video","name":"a.mkv","mediaType":"video/x-matroska","path":"file:///…/a.mkv"}]}
 * {"video":null,"width":640}
 * </pre>
 *
 * <p>Paths are URIs (RFC 8089), so the two sides need not have the same locale. The Python
 * counterpart is {@code _paths.py}.
 */
final class PathMessages {
  static final String MEDIA_TYPE = "application/vnd.grapevine.paths";

  /** File name under which a task sees content that was submitted without a name. */
  private static final String NAMELESS = "input.bin";

  private record FilePath(String place, String name, String mediaType, URI path) {}

  /**
   * @param body the file that contains the body if it is too large to send inline, otherwise null
   */
  private record Payload(URI folder, String mediaType, List<FilePath> files, @Nullable URI body) {}

  private record Result(String mediaType, List<FilePath> files) {}

  private PathMessages() {}

  /** Writes the payload's files to the workspace, and returns the message that refers to them. */
  static Content payload(WorkContext job) {
    try {
      return payload(job.payload(), job.workspace());
    } catch (IOException failed) {
      throw WorkFailedException.unsavedPayload(failed);
    }
  }

  private static Content payload(Content value, Workspace workspace) throws IOException {
    List<FileEntry> files = value.files().stream().toList();
    Iterator<Path> copies =
        workspace
            .layOut(
                files.stream()
                    .map(it -> it.name().equals(FileEntry.NAMELESS) ? it.named(NAMELESS) : it)
                    .toList())
            .iterator();
    List<FilePath> paths = new ArrayList<>();
    files.forEach(
        it ->
            paths.add(new FilePath(it.place(), it.name(), it.mediaType(), copies.next().toUri())));
    FileEntry body = new FileEntry("", NAMELESS, value.mediaType(), value.body());
    URI large =
        body.blob().bytes().isLarge() ? workspace.layOut(List.of(body)).getFirst().toUri() : null;

    ByteArrayOutputStream message = new ByteArrayOutputStream();
    JsonMapper.shared()
        .writeValue(
            message, new Payload(workspace.folder().toUri(), value.mediaType(), paths, large));
    message.write('\n');
    if (large == null) {
      body.blob().bytes().stream().transferTo(message);
    }
    return Content.of(MEDIA_TYPE, message.toByteArray());
  }

  /**
   * Decodes a result message and reads the files that it refers to. A result without files is
   * returned unchanged.
   */
  static Content result(Content answer, Workspace workspace) {
    if (!answer.mediaType().equals(MEDIA_TYPE)) {
      return answer;
    }
    try (JsonParser line = JsonMapper.shared().createParser(answer.bytes().stream())) {
      Result result =
          JsonMapper.shared()
              .readerFor(Result.class)
              .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
              .readValue(line);
      Bytes body = answer.bytes().slice(line.currentLocation().getByteOffset() + 1, answer.size());
      List<FileEntry> files = new ArrayList<>();
      for (FilePath file : result.files()) {
        files.add(
            new FileEntry(
                file.place(), file.name(), file.mediaType(), workspace.read(Path.of(file.path()))));
      }
      return Content.of(result.mediaType(), Blob.of(body), FileList.of(files));
    } catch (IOException | IllegalArgumentException unsendable) {
      // Fail permanently: the work is already done and must not be repeated.
      throw WorkFailedException.permanent(
          "The task returned, but its result cannot be sent: %s."
              .formatted(unsendable.getMessage()));
    }
  }
}
