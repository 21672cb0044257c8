package io.grapevine.job;

/** Media types of payloads and results that contain a list of jobs. */
public final class ListTypes {
  /**
   * A list of child jobs. A job that returns such a list becomes a parent, and a job whose payload
   * is such a list is a batch.
   */
  public static final String CHILDREN = "application/vnd.grapevine.children";

  /** The items of a batch, one JSON payload per line. */
  public static final String ITEMS = "application/x-ndjson";

  /** Like {@link #ITEMS}, but each item has the media type {@link Content#TEXT}. */
  public static final String TEXT_ITEMS = ITEMS + ";items=text";

  /**
   * A suffix of {@link #TEXT_ITEMS} and of its items' media type, by which the client states that a
   * point in a number never groups digits.
   */
  public static final String DECIMAL_POINT = ";decimal=point";

  private ListTypes() {}

  /**
   * Whether the media type is {@link #CHILDREN}, ignoring parameters such as a charset added by a
   * web framework.
   */
  public static boolean isChildren(String mediaType) {
    return mediaType.equals(CHILDREN) || mediaType.startsWith(CHILDREN + ";");
  }

  /** Returns the media type of the items in a list that has one on each line. */
  public static String ofItems(String mediaType) {
    return mediaType.startsWith(TEXT_ITEMS)
        ? mediaType.replace(TEXT_ITEMS, Content.TEXT)
        : Content.JSON;
  }

  /** Whether a payload with this media type makes its job a batch. */
  public static boolean isBatch(String mediaType) {
    return mediaType.equals(ITEMS) || mediaType.startsWith(TEXT_ITEMS) || isChildren(mediaType);
  }

  /**
   * Returns the media type to use for a single job's payload, replacing one that would be mistaken
   * for a batch.
   */
  public static String plainMediaType(String mediaType) {
    return isBatch(mediaType) ? "application/jsonl" : mediaType;
  }
}
