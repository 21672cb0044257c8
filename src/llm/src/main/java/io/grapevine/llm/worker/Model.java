package io.grapevine.llm.worker;

import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.Subtype;
import io.grapevine.job.selection.Attributes;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A language model that a machine serves. Other peers learn of it as a {@link Subtype}.
 *
 * @param name by which clients request it, such as {@code llama3.2:3b}
 * @param size of its file, in bytes; 0 if it is not known
 * @param digest SHA-256 digest of its file; empty if it is not known
 * @param isLoaded whether it is in memory, so that it answers at once
 */
public record Model(String name, long size, String digest, boolean isLoaded) {

  private static final Pattern DIGEST = Pattern.compile("[0-9a-f]{64}");
  private static final Pattern SIZE = Pattern.compile("[0-9]{1,18}");

  /** A size or digest that is malformed counts as not known. */
  public Model {
    size = Math.max(0, size);
    digest = DIGEST.matcher(digest).matches() ? digest : "";
  }

  /** The models that a peer has announced. */
  public static List<Model> allOf(Announcement peer) {
    return peer.subtypes().stream()
        .filter(subtype -> subtype.type().equals(InferenceHandler.TYPE))
        .map(Model::of)
        .toList();
  }

  private static Model of(Subtype subtype) {
    Attributes details = subtype.details();
    return new Model(
        subtype.name(),
        details.find("size").filter(SIZE.asMatchPredicate()).map(Long::parseLong).orElse(0L),
        details.find("digest").orElse(""),
        Boolean.parseBoolean(details.find("loaded").orElse("")));
  }

  /** The form in which a worker announces it. */
  public Subtype toSubtype() {
    Map<String, String> details =
        Map.of("size", Long.toString(size), "digest", digest, "loaded", Boolean.toString(isLoaded));
    return new Subtype(InferenceHandler.TYPE, name, Attributes.of(details));
  }

  /** The same for all names that a machine has for this model. */
  String identity() {
    return digest.isEmpty() ? name : digest;
  }
}
