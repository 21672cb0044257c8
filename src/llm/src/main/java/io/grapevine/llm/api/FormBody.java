package io.grapevine.llm.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import org.apache.tomcat.util.http.fileupload.FileItemIterator;
import org.apache.tomcat.util.http.fileupload.FileItemStream;
import org.apache.tomcat.util.http.fileupload.FileUpload;
import org.apache.tomcat.util.http.fileupload.servlet.ServletRequestContext;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.node.ObjectNode;

/** Turns a form with a file into the JSON that the work type has for it. */
final class FormBody {
  private static final int MAX_PARTS = 64;
  private static final int MAX_TEXT_SIZE = 16 << 10;

  private FormBody() {}

  /**
   * Copies the form; the file passes as a stream. A field that comes several times becomes a list.
   *
   * @throws ProblemException if the body is no form, or has too much text
   */
  static void toJson(HttpServletRequest request, OutputStream out) {
    ObjectNode fields = JsonBody.VALUES.createObjectNode();
    try (JsonGenerator json = JsonBody.VALUES.createGenerator(out)) {
      json.writeStartObject();
      FileItemIterator parts = new FileUpload().getItemIterator(new ServletRequestContext(request));
      for (int count = 1; parts.hasNext(); count++) {
        FileItemStream part = parts.next();
        InputStream content = part.openStream();
        String name = part.getFieldName();
        if (!part.isFormField() && name.equals("file")) {
          json.writeObjectPropertyStart(name).writeStringProperty("name", part.getName());
          json.writeName("data").writeBinary(content, -1);
          json.writeEndObject();
        } else if (name.endsWith("[]")) {
          fields.withArrayProperty(name).add(text(content));
        } else {
          fields.put(name, text(content));
        }
        if (count > MAX_PARTS) {
          throw new IOException("too many parts");
        }
      }
      fields.forEachEntry(json::writePOJOProperty);
      json.writeEndObject();
    } catch (IOException | JacksonException | IllegalArgumentException malformed) {
      throw ProblemException.of(
          ProblemType.INVALID_REQUEST, "Send a file and short fields as multipart/form-data.");
    }
  }

  private static String text(InputStream content) throws IOException {
    String text = new String(content.readNBytes(MAX_TEXT_SIZE), UTF_8);
    if (content.read() >= 0) {
      throw new IOException("a field is too long");
    }
    return text;
  }
}
