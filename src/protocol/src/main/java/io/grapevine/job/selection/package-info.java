/** The values by which a worker is selected: requirements, attributes, loads and scored bids. */
@NullMarked
package io.grapevine.job.selection;

import org.jspecify.annotations.NullMarked;
