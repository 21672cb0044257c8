package io.grapevine.rest.model;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a list.
 *
 * @param nextCursor the cursor for the next page; null on the last page
 */
public record PageView<T>(List<T> items, @Nullable String nextCursor) {}
