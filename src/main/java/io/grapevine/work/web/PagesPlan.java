package io.grapevine.work.web;

import io.grapevine.job.BatchPlan;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A batch of pages. Their sites take turns, because each site is visited slowly. */
sealed class PagesPlan implements BatchPlan permits CrawlPlan {
  /** Group: host and port. */
  private static final Pattern SITE =
      Pattern.compile("\"url\"\\s*+:\\s*+\"https?://([^/?#\"\\\\]{1,255})");

  @Override
  public final String group(String page) {
    Matcher site = SITE.matcher(page);
    return site.find() ? site.group(1) : "";
  }
}
