package io.grapevine.cli.slots;

import io.grapevine.cli.slots.SlotMessage.Value;
import io.grapevine.files.MediaTypes;
import io.grapevine.files.Workspace;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkFailedException;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Converts payloads and results to and from their form in messages. The worker and its slots can
 * both access the attempt's {@link Workspace}, so files and large bodies travel as paths.
 */
final class SlotValues {
  /** The file name under which a task sees content that was submitted without a name. */
  private static final String NAMELESS = "input.bin";

  private SlotValues() {}

  /** Writes the payload's files, and its body if that is large, to the workspace. */
  static Value payload(WorkContext job) throws IOException {
    Content content = job.payload();
    List<FileEntry> files = content.files().stream().toList();
    Iterator<Path> copies =
        job.workspace()
            .layOut(
                files.stream()
                    .map(it -> it.name().equals(FileEntry.NAMELESS) ? it.named(NAMELESS) : it)
                    .toList())
            .iterator();
    List<SlotMessage.File> paths = new ArrayList<>();
    for (FileEntry it : files) {
      paths.add(new SlotMessage.File(it.place(), it.name(), it.mediaType(), copies.next().toUri()));
    }
    URI body = null;
    if (content.body().bytes().isLarge()) {
      FileEntry large = new FileEntry("", NAMELESS, content.mediaType(), content.body());
      body = job.workspace().layOut(List.of(large)).getFirst().toUri();
    }
    return new Value(content.mediaType() + (job.isPiped() ? Content.PIPED : ""), paths, body);
  }

  private static String mediaTypeOf(SlotMessage.File file) {
    return file.mediaType().isEmpty() ? MediaTypes.of(file.name()) : file.mediaType();
  }

  /** Reads the files that a result refers to. */
  static Content result(Value value, byte[] body, Workspace workspace) {
    try {
      List<FileEntry> files = new ArrayList<>();
      for (SlotMessage.File it : value.files()) {
        files.add(
            new FileEntry(
                it.place(), it.name(), mediaTypeOf(it), workspace.read(Path.of(it.path()))));
      }
      Blob bytes =
          value.body() == null ? Blob.of(Bytes.wrap(body)) : workspace.read(Path.of(value.body()));
      return Content.of(value.mediaType(), bytes, FileList.of(files));
    } catch (IOException | IllegalArgumentException unsendable) {
      // Fail permanently: the work is already done and must not be repeated.
      throw WorkFailedException.permanent(
          "The task returned, but its result cannot be sent: %s."
              .formatted(unsendable.getMessage()));
    }
  }
}
