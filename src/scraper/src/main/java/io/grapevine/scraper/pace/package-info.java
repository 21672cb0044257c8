/** The rate limit for each site, which all workers observe together. */
@NullMarked
package io.grapevine.scraper.pace;

import org.jspecify.annotations.NullMarked;
