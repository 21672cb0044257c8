/**
 * What the user has asked for: the options of a run, the items of a sweep, and the payloads that
 * follow from them. A wrong request is refused here, before any file is read.
 */
@NullMarked
package io.grapevine.run.request;

import org.jspecify.annotations.NullMarked;
