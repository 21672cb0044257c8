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

  /**
   * A form of batch that earlier builds stored, whose first line holds members that all items
   * share. Such a batch can still be read, but it can neither run nor be retried.
   */
  public static final String COMMON_ITEMS = ITEMS + ";header=common";

  private ListTypes() {}

  /**
   * Whether the media type is {@link #CHILDREN}, ignoring parameters such as a charset added by a
   * web framework.
   */
  public static boolean isChildren(String mediaType) {
    return mediaType.equals(CHILDREN) || mediaType.startsWith(CHILDREN + ";");
  }

  /** Whether a payload with this media type makes its job a batch. */
  public static boolean isBatch(String mediaType) {
    return mediaType.equals(ITEMS) || mediaType.equals(COMMON_ITEMS) || isChildren(mediaType);
  }

  /**
   * Returns the media type to use for a single job's payload, replacing one that would be mistaken
   * for a batch.
   */
  public static String plainMediaType(String mediaType) {
    return isBatch(mediaType) ? "application/jsonl" : mediaType;
  }
}
