package io.grapevine.coordination.tree;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.JsonText;
import io.grapevine.limits.HeapBudget;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Reader;
import java.io.Writer;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.TokenStreamContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Maps the files attached to a payload or result to their places in its JSON. A file's
 * <em>place</em> is a JSON Pointer to a null placeholder.
 */
public final class FilePlaces {
  private FilePlaces() {}

  /**
   * Checks that each file has its own null placeholder in the JSON body. Child lists are exempt.
   *
   * @throws IllegalArgumentException if a file has no placeholder
   */
  public static void check(Content value) throws IOException {
    value.files().verify();
    if (value.isComposite() && !ListTypes.isChildren(value.mediaType())) {
      try (var _ = HeapBudget.PARSING.reserveAtMost(2 * value.files().text().size())) {
        Map<String, String> places = new HashMap<>();
        value.files().forEach(file -> put(places, file, ""));
        fill(value, places, OutputStream.nullOutputStream());
      }
    }
  }

  /** Writes the files of a payload or result to disk, and returns their absolute paths in order. */
  @FunctionalInterface
  public interface Destination {
    List<Path> layOut(List<FileEntry> files) throws IOException;
  }

  /**
   * Saves a value's files, and writes its JSON with each placeholder replaced by the file's
   * absolute path.
   *
   * @throws IllegalArgumentException if a file has no placeholder
   */
  public static Set<String> save(Content value, Destination destination, OutputStream json)
      throws IOException {
    List<FileEntry> files = value.files().stream().map(FilePlaces::withUsableName).toList();
    Iterator<Path> copies = destination.layOut(files).iterator();
    Map<String, String> paths = new HashMap<>();
    files.forEach(file -> put(paths, file, copies.next().toString()));
    Set<String> saved = Set.copyOf(paths.values());
    fill(
        value.files().isLone() ? Content.of(Content.JSON, "null".getBytes(UTF_8)) : value,
        paths,
        json);
    return saved;
  }

  /**
   * Writes a value's JSON with each file's placeholder replaced by a link. All links are held in
   * memory while writing.
   *
   * @throws IllegalArgumentException if a file has no placeholder
   */
  public static void link(Content value, Function<FileEntry, String> linkTo, OutputStream json)
      throws IOException {
    Map<String, String> links = new HashMap<>();
    value.files().forEach(file -> put(links, file, linkTo.apply(file)));
    fill(value, links, json);
  }

  /**
   * Replaces non-ASCII characters in a file name if the platform rejects them, as it does in the C
   * locale that many containers use.
   */
  private static FileEntry withUsableName(FileEntry file) {
    try {
      var _ = Path.of(file.name());
      return file;
    } catch (InvalidPathException _) {
      return file.named(file.name().replaceAll("[^ -~]", "_"));
    }
  }

  private static void put(Map<String, String> places, FileEntry file, String text) {
    if (places.put(file.place(), text) != null) {
      throw new IllegalArgumentException("two files have the same JSON Pointer " + file.place());
    }
  }

  /**
   * Copies the JSON body verbatim, except that the null at each pointer in {@code places} is
   * replaced by the mapped string.
   */
  private static void fill(Content value, Map<String, String> places, OutputStream out)
      throws IOException {
    Reader source = new InputStreamReader(value.bytes().stream(), UTF_8);
    Writer target = new OutputStreamWriter(out, UTF_8);
    char[] buffer = new char[1_024];
    long copied = 0;
    try (JsonParser parser = JsonText.parser(value.bytes(), UTF_8)) {
      Deque<String> containers = new ArrayDeque<>();
      while (value.isJson() && !places.isEmpty() && skipToNull(parser, containers)) {
        String text = places.remove(placeIn(parser.streamReadContext(), containers));
        if (text != null) {
          for (long start = parser.currentTokenLocation().getCharOffset(); copied < start; ) {
            int count = source.read(buffer, 0, (int) Math.min(buffer.length, start - copied));
            target.write(buffer, 0, count);
            copied += count;
          }
          copied += source.skip("null".length());
          target.write(JsonText.quoted(text));
        }
      }
    } catch (JacksonException notJson) {
      throw new IllegalArgumentException("a value with files must be JSON", notJson);
    }
    if (!places.isEmpty()) {
      throw new IllegalArgumentException(
          "the JSON has no null placeholder for the file at " + places.keySet().iterator().next());
    }
    source.transferTo(target);
    target.flush();
  }

  /**
   * Advances to the next null, and returns false if there is none. Skips containers whose pointer
   * exceeds the length limit, because a malicious body could contain millions of nulls with
   * pointers of several megabytes each.
   *
   * @param containers the JSON Pointers of the enclosing objects and arrays, innermost first
   */
  private static boolean skipToNull(JsonParser parser, Deque<String> containers) {
    JsonToken token;
    while ((token = parser.nextToken()) != null && token != JsonToken.VALUE_NULL) {
      if (token.isStructEnd()) {
        containers.pop();
      } else if (token.isStructStart()) {
        String place = placeIn(parser.streamReadContext().getParent(), containers);
        if (place.length() < FileEntry.MAX_PLACE_LENGTH) {
          containers.push(place);
        } else {
          parser.skipChildren();
        }
      }
    }
    return token != null;
  }

  /** Returns the JSON Pointer of the current value. */
  private static String placeIn(TokenStreamContext innermost, Deque<String> containers) {
    if (innermost.inRoot()) {
      return "";
    }
    return innermost.inArray()
        ? containers.element() + "/" + innermost.getCurrentIndex()
        : containers.element() + FileEntry.placeOf(innermost.currentName());
  }

  /**
   * Unwraps a form whose only field is a single file, regardless of the field's name. Any other
   * content is returned unchanged.
   */
  public static Content unwrapLoneFile(Content content) {
    if (!content.mediaType().equals(Content.FIELDS) || content.bytes().isLarge()) {
      return content;
    }
    List<FileEntry> files = content.files().stream().limit(2).toList();
    if (files.size() != 1) {
      return content;
    }
    JsonNode fields = JsonMapper.shared().readTree(content.bytes().stream());
    FileEntry file = files.getFirst();
    return fields.size() == 1 && fields.valueStream().allMatch(JsonNode::isNull)
        ? Content.ofFile(file.name(), file.mediaType(), file.blob())
        : content;
  }
}
