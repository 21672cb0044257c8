/**
 * What a requester knows of the workers: their bids and slots, how fast and reliable each is, and
 * which of them are in quarantine or throttled.
 */
@NullMarked
package io.grapevine.scheduler.market;

import org.jspecify.annotations.NullMarked;
