package io.grapevine.work;

import io.grapevine.job.batch.BatchPlan;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The default plan of a batch: items with a {@code url} near their beginning take turns by its
 * host, so that one slow site does not hold up the others.
 */
public class HostPlan implements BatchPlan {
  /** Characters of an item that are searched; it may have megabytes. */
  private static final int SEARCHED_LENGTH = 1_024;

  /** Group: host and port. */
  private static final Pattern HOST =
      Pattern.compile("\"url\"\\s*+:\\s*+\"https?://([^/?#\"\\\\]{1,255})");

  @Override
  public String group(String item) {
    Matcher host = HOST.matcher(item).region(0, Math.min(item.length(), SEARCHED_LENGTH));
    return host.find() ? host.group(1) : "";
  }
}
