package io.grapevine.coordination.tree;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.FileFolder;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.StreamConstraintsException;

/**
 * Joins the results of a parent's children, in order, into one JSON array of any size. Bodies are
 * streamed, and files are referenced rather than copied. A result that is not JSON becomes a file.
 *
 * <p>If the last step has additional arguments, the array becomes a property of that object, as in
 * {@code {"texts":[…],"lang":"eng"}}. Not thread-safe.
 */
public final class JoinedResults implements AutoCloseable {
  private final FileFolder.Scope scope;
  private final BlobWriter json;
  private final BlobWriter lines;
  private final FileList.Builder files;
  private final @Nullable String member;
  private int count;

  /**
   * @param member the property name for the array within the additional arguments, or null if there
   *     are none
   */
  public JoinedResults(FileFolder.Scope scope, @Nullable String member) throws IOException {
    this.scope = scope;
    this.json = scope.writer();
    this.lines = scope.writer();
    this.files = new FileList.Builder(lines);
    this.member = member;
    write(member == null ? "[" : "{" + JsonText.quoted(member) + ":[");
  }

  /**
   * Whether a result's body is exactly one JSON value, and so can be embedded safely. A worker
   * could otherwise send {@code 1,2}, which would shift all later results.
   */
  public static boolean isValue(Content result) throws IOException {
    return result.isJson() && !result.files().isLone() && JsonText.isWellFormed(result.bytes());
  }

  /**
   * Whether the content is valid as a last step's additional arguments: a JSON object without
   * leading whitespace.
   */
  public static boolean areArguments(Content content) throws IOException {
    return content.isJson() && content.body().bytes().stream().read() == '{';
  }

  /** Whether the content is JSON's null, which is the payload of a last step without arguments. */
  public static boolean isNull(Content content) throws IOException {
    return content.isJson()
        && content.files().isEmpty()
        && content.body().bytes().stream().read() == 'n';
  }

  /**
   * Appends a result.
   *
   * @throws IllegalArgumentException if the results together exceed the limit on the number of
   *     files
   */
  public void add(Content result) throws IOException {
    write(count == 0 ? "" : ",");
    String place = (member == null ? "" : FileEntry.placeOf(member)) + "/" + count++;
    if (isValue(result)) {
      result.bytes().stream().transferTo(json);
      addFiles(place, result);
      return;
    }
    write("null");
    if (result.files().isLone()) {
      addFiles(place, result);
    } else {
      // A large body is already stored as a blob. A small one is inline in its database row, so
      // write it to a file.
      Blob blob =
          result.bytes().isLarge()
              ? result.body()
              : scope.writeFile(result.bytes().stream()::transferTo);
      files.add(new FileEntry(place, FileEntry.NAMELESS, result.mediaType(), blob));
    }
  }

  private void addFiles(String place, Content value) throws IOException {
    for (FileEntry file : value.files()) {
      files.add(file.at(place + file.place()));
    }
  }

  /**
   * Completes and returns the joined content. The content can be used only with the store that
   * holds the children's results, because their files are not copied into the scope.
   *
   * @param arguments the last step's additional arguments, used only if the array is a property of
   *     them
   */
  public Content finish(Content arguments) throws IOException {
    write("]");
    if (member != null) {
      writeOthers(arguments.bytes(), member);
      addFiles("", arguments);
    }
    return Content.of(Content.JSON, json.finish(), files.build(lines.finish(), scope));
  }

  /**
   * Writes the remaining properties of the arguments. Skips the property that receives the results,
   * because a serialized record includes it with a null value.
   */
  private void writeOthers(Bytes arguments, String results) throws IOException {
    // The second parser provides byte offsets, because ISO 8859-1 has one byte per character.
    try (JsonParser names = JsonText.parser(arguments, UTF_8);
        JsonParser offsets = JsonText.parser(arguments, ISO_8859_1)) {
      next(names, offsets);
      for (JsonToken token = next(names, offsets); token != JsonToken.END_OBJECT; ) {
        String name = names.currentName();
        next(names, offsets);
        long start = offsets.currentTokenLocation().getCharOffset();
        names.skipChildren();
        offsets.skipChildren();
        token = next(names, offsets);
        if (!name.equals(results)) {
          long following = offsets.currentTokenLocation().getCharOffset();
          write("," + JsonText.quoted(name) + ":");
          arguments.slice(start, JsonText.endOfValue(arguments, start, following)).stream()
              .transferTo(json);
        }
      }
    }
    write("}");
  }

  private static JsonToken next(JsonParser one, JsonParser other) {
    other.nextToken();
    return one.nextToken();
  }

  /** Whether the results would overwrite a value in the last step's additional arguments. */
  public static boolean wouldReplace(Content arguments, String member) {
    String place = FileEntry.placeOf(member);
    try {
      return JsonText.members(arguments.bytes(), Set.of(member)).containsKey(member)
          || arguments.files().stream().anyMatch(it -> it.place().equals(place));
    } catch (StreamConstraintsException _) {
      return true; // The member is a string that is too long to read.
    }
  }

  private void write(String text) throws IOException {
    json.write(text.getBytes(UTF_8));
  }

  @Override
  public void close() {
    json.discard();
    lines.discard();
  }
}
