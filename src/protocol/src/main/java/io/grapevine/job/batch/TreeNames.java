package io.grapevine.job.batch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.JsonText;
import java.io.Writer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Finds the trees of files that a payload or a result names, also in a batch and in a share. */
public final class TreeNames {
  /**
   * Most trees of one content: one for each item of a full batch, and more. Further ones are not
   * found.
   */
  public static final int COUNT_MAX = 110_000;

  private final Set<String> members;
  private final Map<BlobId, String> trees = new LinkedHashMap<>();

  private TreeNames(Set<String> members) {
    this.members = members;
  }

  /**
   * The trees, each with a JSON pointer to the first member that names it. The content may be
   * anything: what is not an id names no tree.
   *
   * @param members at the top of a payload, an item or a result; each has an id or a list of ids
   */
  public static Map<BlobId, String> in(Content content, Set<String> members) {
    if (members.isEmpty()) {
      return Map.of();
    }
    boolean isBatch = ShareFormat.isBatch(content);
    boolean isShare =
        ShareFormat.isShare(content) || content.mediaType().equals(ShareFormat.RESULT_MEDIA_TYPE);
    if (!isBatch && !isShare && !content.isJson()) {
      return Map.of();
    }
    TreeNames names = new TreeNames(members);
    try (JsonParser parser = JsonText.parser(content.bytes(), UTF_8)) {
      // The common members count as those of the first item.
      int line = ShareFormat.hasCommonMembers(content) ? -1 : 0;
      for (; parser.nextToken() != null; line++) {
        names.value(parser, isBatch ? "/" + Math.max(0, line) : "", isShare);
      }
    } catch (JacksonException malformed) {
      // The check of the content reports it.
    }
    return names.trees;
  }

  /**
   * @param isLine whether this is a line of a share, which has the payload or the result as a
   *     member
   */
  private void value(JsonParser parser, String pointer, boolean isLine) {
    if (!parser.hasToken(JsonToken.START_OBJECT)) {
      parser.skipChildren();
      return;
    }
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String name = parser.currentName();
      parser.nextToken();
      if (isLine) {
        value(parser, pointer, false);
      } else if (!members.contains(name)) {
        parser.skipChildren();
      } else if (parser.hasToken(JsonToken.START_ARRAY)) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          add(parser, pointer + "/" + name);
        }
      } else {
        add(parser, pointer + "/" + name);
      }
    }
  }

  private void add(JsonParser parser, String pointer) {
    if (!parser.hasToken(JsonToken.VALUE_STRING) || trees.size() == COUNT_MAX) {
      parser.skipChildren();
      return;
    }
    Beginning text = new Beginning();
    parser.readString(text);
    // The schema of the work type decides whether another text is allowed.
    BlobId.ofText(text.kept.toString()).ifPresent(id -> trees.putIfAbsent(id, pointer));
  }

  /** A string may have any length. This keeps more of it than an id has. */
  private static final class Beginning extends Writer {
    private static final int LENGTH_MAX = 100;

    private final StringBuilder kept = new StringBuilder();

    @Override
    public void write(char[] source, int offset, int length) {
      kept.append(source, offset, Math.min(length, LENGTH_MAX - kept.length()));
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
