/** Messages that peers exchange: offers, bids, announcements and signed outcomes. */
@NullMarked
package io.grapevine.job.message;

import org.jspecify.annotations.NullMarked;
