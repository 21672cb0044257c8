package io.grapevine.work.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.tree.Child;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.coordination.tree.ChildList.MalformedListException;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.ListTypes;
import io.grapevine.job.PackedContent;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.fuzz.Claims;
import io.grapevine.libp2p.fuzz.DecoderFuzz;
import io.grapevine.libp2p.fuzz.FuzzTarget;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** The formats in which clients and workers describe files and child jobs. */
public final class FileFuzz {
  /** A blob of a manifest may have only four bytes, and each is hashed. Each line has a parser. */
  private static final int LIST_ALLOWANCE_BYTES = 1 << 20;

  /** Each part of a form and each child has buffers of its own. */
  private static final int ALLOWANCE_BYTES = 32 << 20;

  private static final Blob KNOWN_FILE = Blob.of("known".getBytes(UTF_8));
  private static final FileFolder FOLDER = PeerSettings.folder();

  private FileFuzz() {}

  /** One target for each format. */
  public static List<FuzzTarget> targets() {
    return List.of(
        new DecoderFuzz(
            "manifest", IllegalArgumentException.class, LIST_ALLOWANCE_BYTES, FileFuzz::manifest),
        new DecoderFuzz(
            "file-list", IllegalArgumentException.class, LIST_ALLOWANCE_BYTES, FileFuzz::fileList),
        new DecoderFuzz(
            "children", MalformedListException.class, ALLOWANCE_BYTES, FileFuzz::children),
        new DecoderFuzz("form", IllegalArgumentException.class, ALLOWANCE_BYTES, FileFuzz::form));
  }

  private static void manifest(byte[] input) {
    PackedContent packed = new PackedContent(input);
    Claims.that(packed.size() >= 0, "the size has overflowed");
    if (packed.parts().allMatch(part -> packed.has(part.digest(), part.size()))) {
      Content value = packed.unpack(Content.JSON, Blob.Source.NONE);
      value.files().verify();
      Claims.equal(
          value.fingerprint(), value.withBlobsIn(Blob.Source.NONE).fingerprint(), "packed again");
    }
  }

  private static void fileList(byte[] input) {
    Blob text = Blob.of(input);
    List<FileEntry> files = new FileList(text, 0, Blob.Source.NONE).stream().toList();
    long size = files.stream().mapToLong(file -> file.blob().size()).sum();
    new FileList(text, size, Blob.Source.NONE).verify();
    for (FileEntry file : files) {
      Claims.that(file.blob().size() >= 0, "a file has a negative size");
      Claims.that(file.name().matches("(?!\\.\\.?\\z)[^/\\\\]+"), "a name leaves its folder");
      Claims.that((file.name() + file.mediaType()).matches("[^\r\n]+"), "a file can add a header");
    }
  }

  private static void children(byte[] input) throws IOException {
    Content list =
        Content.of(
            ListTypes.CHILDREN, Blob.of(input), JobSamples.files(KNOWN_FILE, Blob.EMPTY).files());
    ChildList children = new ChildList(list, JobSamples.ECHO, 0);
    long offset = 0;
    for (Child child; (child = children.next()) != null; offset = children.offset()) {
      Child resumed = new ChildList(list, JobSamples.ECHO, offset).next();
      Claims.that(
          resumed != null && resumed.payload().fingerprint().equals(child.payload().fingerprint()),
          "a reader that resumes here finds another child");
    }
  }

  private static void form(byte[] input) throws IOException {
    try (FileFolder.Scope scope = FOLDER.open(_ -> Long.MAX_VALUE)) {
      Content value = readForm("multipart/form-data;boundary=b", input, scope);
      // A quote in a name becomes %22, which may take it past a limit that only our reader has.
      boolean fitsEscaped =
          value.files().stream()
              .allMatch(file -> 3 * file.place().length() <= FileEntry.MAX_PLACE_LENGTH);
      if (FormWriter.isNeededFor(value) && value.isJson() && fitsEscaped) {
        Claims.equal(digests(value), digests(passedOn(value, scope)), "the files");
      }
    }
  }

  private static List<Digest> digests(Content value) {
    return value.files().stream().map(file -> file.blob().digest()).toList();
  }

  /** What an endpoint gets of this payload. */
  private static Content passedOn(Content value, FileFolder.Scope scope) throws IOException {
    FormWriter writer = new FormWriter(value);
    ByteArrayOutputStream form = new ByteArrayOutputStream();
    try {
      writer
          .pieces(() -> JsonMapper.shared().readTree(value.bytes().array()))
          .forEach(piece -> form.writeBytes(piece.array()));
      return readForm(writer.mediaType(), form.toByteArray(), scope);
    } catch (IllegalArgumentException malformed) {
      throw new AssertionError("an accepted form cannot be passed on", malformed);
    }
  }

  private static Content readForm(String mediaType, byte[] form, FileFolder.Scope scope)
      throws IOException {
    return FormReader.read(mediaType, null, new ByteArrayInputStream(form), scope, _ -> KNOWN_FILE);
  }
}
