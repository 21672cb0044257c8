package io.grapevine.work;

import io.grapevine.job.batch.BatchPlan;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A plan that groups items by the host of a {@code url} member near their start. Only a few items
 * of a group run at once, so that one slow site does not hold up the others.
 */
public class HostPlan implements BatchPlan {
  /** How many leading characters of an item are searched. An item may be megabytes long. */
  private static final int SEARCHED_LENGTH = 1_024;

  /** Captures the host and port of the {@code url} member. */
  private static final Pattern HOST =
      Pattern.compile("\"url\"\\s*+:\\s*+\"https?://([^/?#\"\\\\]{1,255})");

  @Override
  public String group(String item) {
    Matcher host = HOST.matcher(item).region(0, Math.min(item.length(), SEARCHED_LENGTH));
    return host.find() ? host.group(1) : "";
  }
}
