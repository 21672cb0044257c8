package io.grapevine.rest.model;

import io.grapevine.job.LeftOut;
import io.grapevine.web.CrawlPlan;

/** What a batch that grows has left out for one reason, as JSON. */
public record LeftOutView(String reason, int count, String example, String detail) {
  static LeftOutView of(LeftOut part, boolean isCrawl) {
    String detail =
        switch (part.reason()) {
          case LeftOut.MAX_ITEMS ->
              isCrawl
                  ? "The crawl has reached maxPages. Raise it to get more pages."
                  : "The batch has reached its limit of items.";
          case LeftOut.MAX_DEPTH ->
              isCrawl
                  ? "These pages are too many links away. Raise depth to get them."
                  : "These items are too many steps away from the submitted ones.";
          case LeftOut.MEMORY ->
              "More was found than the peer keeps in memory. Submit the work in smaller parts.";
          case LeftOut.DUPLICATE ->
              "These addresses lead to the same result as another one. The results have it once.";
          case CrawlPlan.REPETITION ->
              "These links repeat parts of their page's address, as endless ones do. Add the real"
                  + " pages among them to urls.";
          case CrawlPlan.TRUNCATED ->
              "These pages were read in part, so links may be missing. See leftOut in their"
                  + " results.";
          default -> "The work type has left these items out.";
        };
    return new LeftOutView(part.reason(), part.count(), part.example(), detail);
  }
}
