package io.grapevine.work.web.page;

import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A document of the web, read as what it is.
 *
 * @param content title, links and whatever else it says of itself
 * @param text what a person reads; of JSON only the beginning of a value that is too long
 * @param truncated whether a part of the document is missing: the body was cut or damaged, or is
 *     longer than a limit
 * @param entries of a feed
 * @param json the value of a JSON document
 */
public record WebDocument(
    DocumentKind kind,
    HtmlContent content,
    String text,
    boolean truncated,
    List<FeedEntry> entries,
    @Nullable JsonNode json) {}
