package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.tree.ChildList;
import io.grapevine.files.UserText;
import io.grapevine.job.Content;
import io.grapevine.job.FileEntry;
import io.grapevine.job.FileList;
import io.grapevine.job.ListTypes;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.JsonText;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.limits.HeapBudget;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonPointer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * Converts the text that users submit to the JSON that one handler's schema describes. That text is
 * a table's row, a list's line, or a file that is given for a string.
 *
 * <p>A cell stays a string unless the schema asks for another type. So {@code 007} is a string for
 * an account, and 7 for a count. Text that has more than one reading is refused, such as {@code
 * 1,500} for a number and {@code 01/02/2030} for a date. Immutable.
 */
final class TextPayloads {
  /** The heap needed to decode a text and to encode it as JSON, as a multiple of its size. */
  private static final int COPIES = 12;

  /** Three zeros after the point are refused, because they could be thousands. */
  private static final Pattern WHOLE_NUMBER = Pattern.compile("[+-]?[0-9]{1,900}(\\.00?)?");

  private static final Pattern NUMBER =
      Pattern.compile(
          "[+-]?([0-9]{1,450}(\\.[0-9]{0,450})?|\\.[0-9]{1,450})([eE][+-]?[0-9]{1,3})?");

  private static final Pattern DATE = Pattern.compile("[0-9]{4}-[0-9]{2}-[0-9]{2}([Tt ].+)?");
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** It allows any white space around the number, because Python's Decimal does. */
  private static final Pattern THOUSANDS =
      Pattern.compile("(?U)\\s*([+-]?(?!0\\.)[0-9]{1,3}\\.[0-9]{3})\\s*");

  private final ExpectedValue expected;

  /** Thrown if a text does not match the schema. */
  static final class MismatchException extends RuntimeException {
    private final PayloadError error;

    MismatchException(String pointer, String detail) {
      super(detail, null, false, false);
      this.error = new PayloadError(pointer, detail);
    }

    PayloadError error() {
      return error;
    }
  }

  /**
   * @param schema a JSON Schema, which need not be valid if the handler does not enforce it
   */
  TextPayloads(String schema) {
    boolean isJson = JsonText.isValue(schema.getBytes(UTF_8));
    this.expected = ExpectedValue.of(JsonMapper.shared().readTree(isJson ? schema : "{}"));
  }

  /**
   * Returns the payload as the handler expects it, which is the same object if it has no such text.
   *
   * @throws MismatchException if the text cannot be converted
   * @throws HeapBudget.NoMemoryException if there is not enough memory to convert it
   */
  Content convert(Content payload) {
    try {
      if (payload.files().isLone()) {
        return ofFile(payload);
      }
      if (payload.isComposite()) {
        return payload.mediaType().equals(Content.FIELDS) ? ofForm(payload) : payload;
      }
      return payload.mediaType().startsWith(Content.TEXT) ? ofRowOrLine(payload) : payload;
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    } catch (JacksonException notJson) {
      throw new MismatchException("", "is not JSON: " + notJson.getOriginalMessage());
    }
  }

  private Content ofRowOrLine(Content payload) {
    if (payload.size() > ChildList.MAX_ITEM_SIZE) {
      throw new MismatchException("", "has more than " + ChildList.MAX_ITEM_SIZE + " bytes");
    }
    try (var _ = reserve(payload.size())) {
      JsonNode sent = JsonMapper.shared().readTree(payload.bytes().stream());
      if (sent.isString() && expected.takesOnlyBytes()) {
        return Content.of("text/plain;charset=utf-8", sent.stringValue().getBytes(UTF_8));
      }
      boolean isDecimal = payload.mediaType().endsWith(ListTypes.DECIMAL_POINT);
      return json(sent.isString() ? ofLine(sent.stringValue(), isDecimal) : ofRow(sent, isDecimal));
    }
  }

  private JsonNode ofLine(String text, boolean isDecimal) {
    return expected
        .soleField()
        .<JsonNode>map(name -> ofRow(NODES.objectNode().put(name, text), isDecimal))
        .orElseGet(() -> ofCell(text, expected, "", isDecimal));
  }

  private JsonNode ofRow(JsonNode row, boolean isDecimal) {
    if (!row.isObject() || !row.valueStream().allMatch(JsonNode::isString)) {
      throw new MismatchException("", "must be a string, or an object of strings");
    }
    expected.object().ifPresent(object -> checkColumns(row, object));
    ObjectNode value = NODES.objectNode();
    row.forEachEntry(
        (name, cell) ->
            value.set(
                name,
                ofCell(
                    cell.stringValue(), expected.field(name), FileEntry.placeOf(name), isDecimal)));
    return value;
  }

  /** Finds a wrong header here, because some handlers would ignore an unknown field. */
  private static void checkColumns(JsonNode row, JsonNode object) {
    JsonNode fields = object.path("properties");
    JsonNode others = object.path("additionalProperties");
    boolean takesOthers =
        others.isObject() || others.asBoolean(fields.isEmpty()) || object.has("patternProperties");
    for (String column : row.propertyNames()) {
      if (!fields.has(column) && !takesOthers) {
        throw new MismatchException(
            FileEntry.placeOf(column),
            "is not a field of this work type, which has "
                + String.join(", ", fields.propertyNames()));
      }
    }
    for (JsonNode name : object.path("required")) {
      if (!row.has(name.stringValue(""))) {
        throw new MismatchException(
            FileEntry.placeOf(name.stringValue("")),
            "is required, but its column is empty or missing");
      }
    }
  }

  /**
   * @param isDecimal whether the client has stated that a point never groups digits
   */
  private static JsonNode ofCell(
      String text, ExpectedValue expected, String pointer, boolean isDecimal) {
    if (expected.takesOnlyFiles()) {
      throw mismatch(pointer, "a file, as grapevine map sends for each one in a folder", text);
    }
    if (expected.takesOnlyDates() && !DATE.matcher(text).matches()) {
      // Some validators would read a spreadsheet's serial number as seconds since 1970.
      throw mismatch(pointer, "a date such as 2030-01-31 or 2030-01-31T14:30:00", text);
    }
    Matcher grouped = THOUSANDS.matcher(text);
    if (!isDecimal && grouped.matches() && expected.takes("number")) {
      throw new MismatchException(
          pointer,
          "is %s, whose point may mark thousands. If so, remove such points. If not, use --decimal-point, or add ;decimal=point to the Content-Type"
              .formatted(grouped.group(1)));
    }
    if (expected.takesText()) {
      return NODES.stringNode(text);
    }
    if ((expected.takes("integer") || expected.takes("number"))
        && WHOLE_NUMBER.matcher(text).matches()) {
      return NODES.numberNode(new BigDecimal(text).toBigIntegerExact());
    }
    if (expected.takes("number") && NUMBER.matcher(text).matches()) {
      return NODES.numberNode(new BigDecimal(text));
    }
    if (expected.takes("boolean") && text.matches("(?i)true|yes|1|false|no|0")) {
      return NODES.booleanNode(text.matches("(?i)true|yes|1"));
    }
    boolean isNested =
        (expected.takes("array") && text.startsWith("["))
            || (expected.takes("object") && text.startsWith("{"));
    if (isNested && JsonText.isValue(text.getBytes(UTF_8), JsonText.MAX_DEPTH - 1)) {
      return NODES.rawValueNode(new RawValue(text));
    }
    throw mismatch(pointer, describe(expected), text);
  }

  private static String describe(ExpectedValue expected) {
    if (expected.takes("number")) {
      return "a number such as 1234.5, with a decimal point and no thousands separator";
    }
    if (expected.takes("integer")) {
      return "a whole number such as 1234, with no thousands separator";
    }
    if (expected.takes("boolean")) {
      return "true or false";
    }
    return expected.takes("array") ? "a list in JSON, such as [1, 2]" : "an object in JSON";
  }

  private static MismatchException mismatch(String pointer, String expected, String text) {
    return new MismatchException(
        pointer, "must be %s, not '%s'".formatted(expected, WellFormedText.shortened(text, 40)));
  }

  /** A file fills the same string as a line would, unless it holds the payload as JSON. */
  private Content ofFile(Content file) throws IOException {
    Optional<String> field = expected.soleField();
    if (!field.map(expected::field).orElse(expected).takesOnlyText()
        || file.isJson()
        || (!file.mediaType().startsWith("text/") && JsonText.isWellFormed(file.bytes()))) {
      return file;
    }
    try (var _ = reserve(file.size())) {
      String text = textOf(file.files().iterator().next());
      return json(
          field.isPresent() ? NODES.objectNode().put(field.get(), text) : NODES.stringNode(text));
    }
  }

  private Content ofForm(Content form) throws IOException {
    long size =
        form.files().stream().filter(this::isForString).mapToLong(it -> 1 + it.blob().size()).sum();
    if (size == 0 || form.bytes().stream().read() != '{') {
      return form;
    }
    try (var _ = reserve(size + form.bytes().size() + form.files().text().size())) {
      ObjectNode fields = (ObjectNode) JsonMapper.shared().readTree(form.bytes().stream());
      List<FileEntry> others = new ArrayList<>();
      for (FileEntry file : form.files()) {
        if (isForString(file)) {
          fields.put(fieldOf(file), textOf(file));
        } else {
          others.add(file);
        }
      }
      return Content.of(
          Content.FIELDS,
          Blob.of(JsonMapper.shared().writeValueAsBytes(fields)),
          FileList.of(others));
    }
  }

  private boolean isForString(FileEntry file) {
    return file.place().lastIndexOf('/') == 0 && expected.field(fieldOf(file)).takesOnlyText();
  }

  private static String fieldOf(FileEntry file) {
    return String.valueOf(JsonPointer.compile(file.place()).getMatchingProperty());
  }

  private static String textOf(FileEntry file) throws IOException {
    try {
      return UserText.of(file.blob().bytes().stream().readAllBytes(), file.mediaType());
    } catch (UserText.NotTextException notText) {
      throw new MismatchException(
          file.place(), "takes text, but in %s, %s".formatted(file.name(), notText));
    }
  }

  private static HeapBudget.Reserved reserve(long size) {
    return HeapBudget.PARSING.reserve(size > Bytes.MAX_PIECE ? COPIES * size : 0);
  }

  private static Content json(JsonNode value) {
    return Content.of(Content.JSON, JsonMapper.shared().writeValueAsBytes(value));
  }
}
