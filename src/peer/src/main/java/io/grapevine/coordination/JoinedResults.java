package io.grapevine.coordination;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.machine.Spool;
import io.grapevine.job.Content;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLEncoder;
import java.nio.charset.CharacterCodingException;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.exc.JacksonIOException;

/**
 * Writes the results of a parent's children, in order, as one content. It is spooled, so it may
 * have any size.
 *
 * <p>If all results are JSON, it is an array of them. Otherwise it is a form, by the convention of
 * the clients: the part {@code $} has the array with null in the place of each other result, and
 * these follow as parts that are named by their index. If the last step has further arguments, the
 * array is one member of that object, as in {@code {"texts":[…],"lang":"eng"}}. Arguments that are
 * a form themselves become the part {@code $arguments}. Not thread-safe.
 */
public final class JoinedResults implements AutoCloseable {
  private final String boundary = UUID.randomUUID().toString();
  private final Spool.Writer json;
  private final Spool.Writer files;
  private final @Nullable String member;
  private int count;

  /**
   * @param member the name that the array gets among further arguments; absent if there are none
   */
  public JoinedResults(Spool.Scope spool, @Nullable String member) throws IOException {
    this.json = spool.writer();
    this.files = spool.writer();
    this.member = member;
    write(json, member == null ? "[" : "{" + JsonText.quoted(member) + ":[");
  }

  /**
   * Whether a result can stand within other JSON. A worker could send {@code 1,2}, which would
   * shift all later results.
   */
  public static boolean isValue(Content result) throws IOException {
    return result.isJson()
        && !result.mediaType().contains("suffix=")
        && isWellFormed(result.bytes());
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
   * Whether a content can be the further arguments of a last step: a form, or a JSON object without
   * leading space.
   */
  public static boolean areArguments(Content content) throws IOException {
    return content.isJson()
        ? content.bytes().stream().read() == '{'
        : content.mediaType().startsWith("multipart/form-data");
  }

  public void add(Content result) throws IOException {
    write(json, count == 0 ? "" : ",");
    if (isValue(result)) {
      result.bytes().stream().transferTo(json);
    } else {
      write(json, "null");
      addPart(
          (member == null ? "" : URLEncoder.encode(member, UTF_8).replace("+", "%20") + "/")
              + count,
          result);
    }
    count++;
  }

  private void addPart(String name, Content content) throws IOException {
    write(
        files,
        "\r\n--%s\r\nContent-Disposition: form-data; name=\"%s\"; filename=\"result\"\r\nContent-Type: %s\r\n\r\n"
            .formatted(boundary, name, content.mediaType().replaceAll("[^ -~]", "")));
    content.bytes().stream().transferTo(files);
  }

  /**
   * Returns the whole, which lives as long as the spool's scope.
   *
   * @param arguments used only if the array is a member
   */
  public Content finish(Content arguments) throws IOException {
    write(json, "]");
    if (member != null && arguments.isJson()) {
      try (JsonParser parser = JsonText.parser(arguments.bytes(), UTF_8)) {
        parser.nextToken();
        write(json, parser.nextToken() == JsonToken.END_OBJECT ? "" : ",");
      }
      arguments.bytes().slice(1, arguments.size()).stream().transferTo(json);
    } else if (member != null) {
      write(json, "}");
      addPart("$arguments", arguments);
    }
    Bytes parts = files.finish();
    if (parts.size() == 0) {
      return Content.of(Content.JSON, json.finish(), () -> {});
    }
    Bytes form =
        bytes(
                "--"
                    + boundary
                    + "\r\n"
                    + "Content-Disposition: form-data; name=\"$\"\r\n"
                    + "Content-Type: application/json\r\n\r\n")
            .followedBy(json.finish())
            .followedBy(parts)
            .followedBy(bytes("\r\n--" + boundary + "--\r\n"));
    return Content.of("multipart/form-data;boundary=" + boundary, form, () -> {});
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(UTF_8));
  }

  private static void write(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(UTF_8));
  }

  @Override
  public void close() {
    json.discard();
    files.discard();
  }
}
