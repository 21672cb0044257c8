package io.grapevine.scraper.page;

/**
 * An entry of a feed. A missing text is empty.
 *
 * @param url absolute
 * @param published in ISO 8601 if the feed has a valid date, otherwise as it is
 * @param summary as plain text, perhaps cut
 */
public record FeedEntry(String title, String url, String published, String summary) {}
