package io.grapevine.scraper.page;

/**
 * An entry of a feed. A missing text is empty.
 *
 * @param url the absolute URL of the entry
 * @param published the publication date, in ISO 8601 if the feed has a valid date, otherwise as it
 *     is
 * @param summary the summary as plain text, perhaps cut
 */
public record FeedEntry(String title, String url, String published, String summary) {}
