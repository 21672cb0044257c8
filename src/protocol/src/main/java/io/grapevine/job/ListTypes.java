package io.grapevine.job;

/** The media types of contents that stand for other jobs. */
public final class ListTypes {
  /** A list of children. As a result it makes its job a parent, and as a payload a batch. */
  public static final String CHILDREN = "application/vnd.grapevine.children";

  /** The items of a batch, one JSON payload per line. */
  public static final String ITEMS = "application/x-ndjson";

  /** The same, after a first line with the {@link CommonMembers} of all items. */
  public static final String COMMON_ITEMS = ITEMS + ";header=common";

  private ListTypes() {}

  /**
   * Whether this is {@link #CHILDREN}, also with a parameter such as the charset that a web
   * framework adds.
   */
  public static boolean isChildren(String mediaType) {
    return mediaType.equals(CHILDREN) || mediaType.startsWith(CHILDREN + ";");
  }

  /** Whether a job with such a payload is a batch. */
  public static boolean isBatch(String mediaType) {
    return mediaType.equals(ITEMS) || mediaType.equals(COMMON_ITEMS) || isChildren(mediaType);
  }

  /** The media type for the payload of a single job, which must not be taken for a batch. */
  public static String plainMediaType(String mediaType) {
    return isBatch(mediaType) ? "application/jsonl" : mediaType;
  }
}
