package io.grapevine.work.runner;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Content;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MappingIterator;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Hides the {@linkplain io.grapevine.work.PayloadInspector#secrets secrets} of payloads. */
final class SecretMembers {
  private static final String HIDDEN = "***";

  private SecretMembers() {}

  /**
   * Redacts the given fields, and returns JSON with one value per line. Returns the payload itself
   * if there is nothing to redact.
   *
   * @param payload the payload of a job, or the lines of a batch
   */
  static Content hidden(Content payload, Set<String> members) {
    ByteArrayOutputStream lines = new ByteArrayOutputStream();
    boolean isChanged = false;
    try (MappingIterator<JsonNode> values =
        JsonMapper.shared().readerFor(JsonNode.class).readValues(payload.bytes().stream())) {
      while (values.hasNextValue()) {
        JsonNode item = values.nextValue();
        for (String member : members) {
          if (item.path(member) instanceof ObjectNode object) {
            List.copyOf(object.propertyNames()).forEach(name -> object.put(name, HIDDEN));
          } else if (item.has(member)) {
            ((ObjectNode) item).put(member, HIDDEN);
          }
          isChanged |= item.has(member);
        }
        lines.writeBytes(JsonMapper.shared().writeValueAsBytes(item));
        lines.write('\n');
      }
    }
    return isChanged ? Content.of(payload.mediaType(), lines.toByteArray()) : payload;
  }

  /**
   * Returns an error for each secret whose value is the redaction placeholder, which happens when a
   * client resubmits a redacted payload.
   */
  static List<PayloadError> placeholders(Content payload, Set<String> members) {
    List<PayloadError> errors = new ArrayList<>();
    try (JsonParser parser = JsonMapper.shared().createParser(payload.bytes().stream())) {
      boolean isInSecret = false;
      while (parser.nextToken() != null && errors.size() < JsonSchema.MAX_ERRORS) {
        if (parser.hasToken(JsonToken.PROPERTY_NAME)
            && parser.streamReadContext().getNestingDepth() == 1) {
          isInSecret = members.contains(parser.currentName());
        } else if (isInSecret
            && parser.hasToken(JsonToken.VALUE_STRING)
            && parser.getString().equals(HIDDEN)) {
          errors.add(
              new PayloadError(
                  parser.streamReadContext().pathAsPointer().toString(),
                  "is ***, the placeholder that masks a secret in responses; send the secret"
                      + " itself"));
        }
      }
    }
    return errors;
  }
}
