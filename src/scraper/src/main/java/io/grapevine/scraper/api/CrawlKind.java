package io.grapevine.scraper.api;

import io.grapevine.coordination.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.job.batch.LeftOut;
import io.grapevine.rest.jobs.BatchKind;
import io.grapevine.scraper.worker.CrawlPlan;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes crawls to the service, in the terms of their submission. */
final class CrawlKind implements BatchKind {
  static final String PATH = "/api/v1/crawls";

  private static final Map<String, String> LEFT_OUT =
      Map.of(
          LeftOut.MAX_ITEMS,
          "The crawl has reached maxPages. Raise it to get more pages.",
          LeftOut.MAX_DEPTH,
          "These pages are too many links away. Raise depth to get them.",
          LeftOut.DUPLICATE,
          "These addresses redirect to another page of the crawl. The results have that page once.",
          CrawlPlan.REPETITION,
          "These links repeat parts of their page's address, as endless ones do. Add the real pages"
              + " among them to urls.",
          CrawlPlan.TRUNCATED,
          "These pages were read in part, so links may be missing. See leftOut in their results.");

  @Override
  public String name() {
    return "crawl";
  }

  @Override
  public String path() {
    return PATH;
  }

  @Override
  public boolean describes(Content payload) {
    return CrawlPlan.isCrawl(payload);
  }

  @Override
  public Optional<String> explain(String leftOutReason) {
    return Optional.ofNullable(LEFT_OUT.get(leftOutReason));
  }

  /** All items are made from the member {@code page}, so they have the same errors. */
  @Override
  public List<PayloadError> errorsOfSubmission(List<PayloadError> ofItems) {
    return ofItems.stream()
        .map(
            error ->
                new PayloadError(error.pointer().replaceFirst("^/[0-9]+", "/page"), error.detail()))
        .distinct()
        .toList();
  }
}
