/**
 * Reads documents of the web, without a network. {@link io.grapevine.web.page.DocumentReader} tells
 * what a document is and decodes it. {@link io.grapevine.web.page.HtmlContent} is what HTML says.
 */
@NullMarked
package io.grapevine.web.page;

import org.jspecify.annotations.NullMarked;
