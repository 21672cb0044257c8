/** The work type {@code web-scrape}: fetching pages politely. */
@NullMarked
package io.grapevine.scraper.worker;

import org.jspecify.annotations.NullMarked;
