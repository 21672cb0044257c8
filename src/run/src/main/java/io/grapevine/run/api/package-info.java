/** What commands add to the HTTP API: lending, trust, standard streams, and the Python package. */
@NullMarked
package io.grapevine.run.api;

import org.jspecify.annotations.NullMarked;
