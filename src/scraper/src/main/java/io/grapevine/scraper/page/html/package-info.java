/** Extracts the main text, the links, the images and the structured data of an HTML page. */
@NullMarked
package io.grapevine.scraper.page.html;

import org.jspecify.annotations.NullMarked;
