/** What peers tell each other: offers, bids, announcements and signed outcomes. */
@NullMarked
package io.grapevine.job.message;

import org.jspecify.annotations.NullMarked;
