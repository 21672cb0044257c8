/**
 * Reads documents of the web, without a network. {@link io.grapevine.work.web.page.DocumentReader}
 * tells what a document is and decodes it. {@link io.grapevine.work.web.page.HtmlContent} is what
 * HTML says.
 */
@NullMarked
package io.grapevine.work.web.page;

import org.jspecify.annotations.NullMarked;
