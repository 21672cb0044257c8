/** The work type {@code web-scrape}: fetching pages politely, and the plan of a crawl. */
@NullMarked
package io.grapevine.scraper.worker;

import org.jspecify.annotations.NullMarked;
