/**
 * Reads documents of the web, without a network. {@link io.grapevine.scraper.page.DocumentReader}
 * tells what a document is and decodes it. {@link io.grapevine.scraper.page.html.HtmlContent} is
 * what HTML says.
 */
@NullMarked
package io.grapevine.scraper.page;

import org.jspecify.annotations.NullMarked;
