package io.grapevine.rest.jobs;

import io.grapevine.files.BlobWriter;
import io.grapevine.files.UserText;
import io.grapevine.job.Content;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.JsonText;
import io.grapevine.rest.binding.JsonBody;
import io.grapevine.rest.binding.RequestBinder;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;

/**
 * Converts the body of a request to the payload of a batch, which has a line of JSON for each item.
 * The methods throw {@link ProblemException} for the first item that is malformed.
 */
record BatchReader(RequestBinder binder) {
  /**
   * @param type the work type, if the body names it
   * @param writer knows where each item stood in the body
   */
  record Batch(@Nullable WorkType type, Content items, ItemWriter writer) {}

  /** What a body says about its items. */
  private record Description(@Nullable WorkType type, String mediaType) {}

  @FunctionalInterface
  private interface Format {
    Description read(String text, ItemWriter items) throws IOException;
  }

  Batch document(Upload upload) throws IOException {
    return read(
        upload,
        true,
        "element",
        (text, items) -> {
          BatchItems document =
              text.stripLeading().startsWith("[")
                  ? new BatchItems(null, binder.elementsOf(text))
                  : binder.bind(text, BatchItems.class, RequestRecord::refusal);
          document.writeTo(items);
          return new Description(document.type(), ListTypes.ITEMS);
        });
  }

  Batch jsonLines(Upload upload) throws IOException {
    return read(
        upload,
        true,
        "line",
        (text, items) -> {
          items.addLines(text, line -> line);
          return new Description(null, ListTypes.ITEMS);
        });
  }

  Batch textLines(Upload upload) throws IOException {
    return read(
        upload,
        false,
        "line",
        (text, items) -> {
          items.addLines(text, line -> JsonText.quoted(line.strip()));
          return ofText(upload);
        });
  }

  Batch table(Upload upload) throws IOException {
    return read(
        upload,
        false,
        "row",
        (text, items) -> {
          TableReader.read(text, items);
          return ofText(upload);
        });
  }

  private static Description ofText(Upload upload) {
    String mark = MediaType.valueOf(upload.request().getContentType()).getParameter("decimal");
    if (mark != null && !mark.matches("(?i)point|\"point\"")) {
      throw ProblemException.of(
          ProblemType.INVALID_BATCH,
          "The Content-Type can only have decimal=point. Save the numbers with a decimal point.");
    }
    return new Description(
        null, ListTypes.TEXT_ITEMS + (mark == null ? "" : ListTypes.DECIMAL_POINT));
  }

  private static Batch read(Upload upload, boolean isJson, String unit, Format format)
      throws IOException {
    byte[] body = upload.array();
    BlobWriter lines = upload.scope().writer();
    try (var _ = RequestBinder.reserveFor(body.length)) {
      ItemWriter items = new ItemWriter(lines, unit);
      // JSON has no charset parameter (RFC 8259, section 11).
      String text = UserText.of(body, isJson ? null : upload.request().getContentType());
      Description found = format.read(text, items);
      items.requireItems();
      return new Batch(found.type(), Content.of(found.mediaType(), lines.finish()), items);
    } catch (UserText.NotTextException notText) {
      throw isJson
          ? JsonBody.notText()
          : ProblemException.of(
              ProblemType.INVALID_BATCH,
              "In the body, %s, or add its charset to the Content-Type.".formatted(notText));
    } finally {
      lines.discard();
    }
  }
}
