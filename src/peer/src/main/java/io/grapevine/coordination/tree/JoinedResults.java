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
import java.nio.charset.CharacterCodingException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;

/**
 * Writes the results of a parent's children, in order, as one array of any size. Their bodies are
 * streamed, and of their files only the entries are copied. A result that is not JSON becomes a
 * file.
 *
 * <p>If the last step has further arguments, the array is one member of that object, as in {@code
 * {"texts":[…],"lang":"eng"}}. Not thread-safe.
 */
public final class JoinedResults implements AutoCloseable {
  private final FileFolder.Scope scope;
  private final BlobWriter json;
  private final BlobWriter lines;
  private final FileList.Builder files;
  private final @Nullable String member;
  private int count;

  /**
   * @param member the name that the array gets among further arguments; absent if there are none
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
   * Whether the body of a result can stand within other JSON. A worker could send {@code 1,2},
   * which would shift all later results.
   */
  public static boolean isValue(Content result) throws IOException {
    return result.isJson() && !result.files().isLone() && isWellFormed(result.bytes());
  }

  static boolean isWellFormed(Bytes text) throws IOException {
    try (JsonParser parser = JsonText.parser(text, UTF_8)) {
      return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
    } catch (JacksonIOException unreadable) {
      if (unreadable.getCause() instanceof CharacterCodingException) {
        return false;
      }
      throw unreadable.getCause();
    } catch (JacksonException malformed) {
      return false;
    }
  }

  /**
   * Whether a content can be the further arguments of a last step: a JSON object without leading
   * space.
   */
  public static boolean areArguments(Content content) throws IOException {
    return content.isJson() && content.body().bytes().stream().read() == '{';
  }

  /**
   * Appends a result.
   *
   * @throws IllegalArgumentException if the results have more files than a value may have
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
      // A large body is in the store already, but a small one is only in its row.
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
   * Returns the whole, for the store that has the results. Only its new blobs are in the scope.
   *
   * @param arguments the further arguments, used only if the array is a member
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
   * Writes the rest of the object. It leaves out the null that a record has in the place of the
   * results.
   */
  private void writeOthers(Bytes arguments, String results) throws IOException {
    // The second parser finds the bytes of each member, since in ISO 8859-1 a character is a byte.
    try (JsonParser names = JsonText.parser(arguments, UTF_8);
        JsonParser offsets = JsonText.parser(arguments, ISO_8859_1)) {
      for (next(names, offsets); next(names, offsets) != JsonToken.END_OBJECT; ) {
        String name = names.currentName();
        JsonToken value = next(names, offsets);
        long start = offsets.currentTokenLocation().getCharOffset();
        names.skipChildren();
        offsets.skipChildren();
        if (value == JsonToken.VALUE_STRING) {
          JsonText.skipString(offsets);
        }
        if (!name.equals(results)) {
          write("," + JsonText.quoted(name) + ":");
          arguments.slice(start, offsets.currentLocation().getCharOffset()).stream()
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

  /** Whether the further arguments of a last step have a value that the results would replace. */
  public static boolean wouldReplace(Content arguments, String member) {
    String place = FileEntry.placeOf(member);
    return JsonText.members(arguments.bytes(), Set.of(member)).containsKey(member)
        || arguments.files().stream().anyMatch(it -> it.place().equals(place));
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
