package io.grapevine.storage.jobs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.Child;
import io.grapevine.job.Content;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.batch.LeftOut;
import io.grapevine.job.data.Digest;
import io.grapevine.storage.sql.Columns;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lets a batch grow by the result of one item, as a crawl does by the links of a page. The store
 * has the keys that the batch has seen, so following the same result again after a crash adds
 * nothing twice.
 */
record Frontier(
    Parent.Context context, Parent parent, JobSpec batch, BatchPlan plan, ParentState state) {
  /** The most results that one turn of a parent follows. */
  static final int PAGES_PER_TURN = 16;

  /** A result is read as one text, so a larger one leads to no further items. */
  private static final int MAX_RESULT_SIZE = 16 << 20;

  /** The items that are left out for one reason are counted up to this number. */
  private static final int MAX_LEFT_OUT = 10_000;

  static Digest nameOf(String key) {
    return Digest.of(key.getBytes(UTF_8));
  }

  /**
   * Adds the items that follow from a success. Returns false if it has turned out to repeat another
   * item.
   */
  boolean follow(Parent.Uncounted child) throws IOException {
    String key = Objects.requireNonNull(child.key());
    String item = plan.item(key);
    Content content = context.trees().resultOf(child.job());
    String result =
        content.isJson() && content.size() <= MAX_RESULT_SIZE ? content.bytes().text() : "null";
    Optional<String> alias = plan.alias(item, result);
    List<BatchPlan.Further> found = plan.further(item, result);
    // The alias is remembered together with its owner, in case this result is followed again.
    Set<Digest> seen = seenAmong(alias.stream().flatMap(it -> Stream.of(it, child.job() + it)));
    boolean isDuplicate = seen.size() == 1 && child.place() > state.listed;
    if (alias.isPresent() && seen.isEmpty()) {
      parent.remember(alias.get());
      parent.remember(child.job() + alias.get());
      parent.commit();
    }
    int portion =
        Math.clamp(
            Parent.PORTION_BYTES / (item.length() + BatchPlan.Further.MAX_KEY_LENGTH),
            1,
            Parent.PORTION);
    for (var some : found.stream().gather(Gatherers.windowFixed(portion)).toList()) {
      add(some, child.distance());
    }
    if (isDuplicate) {
      leaveOut(LeftOut.DUPLICATE, key);
    }
    return !isDuplicate;
  }

  private void add(List<BatchPlan.Further> found, int distance) throws IOException {
    Set<Digest> seen = seenAmong(found.stream().flatMap(it -> Stream.of(it.key(), asLeftOut(it))));
    int known = seen.size();
    for (BatchPlan.Further next : found) {
      String key = next.key();
      int own = distance + (next.isDeeper() ? 1 : 0);
      String reason = reasonAgainst(next, own);
      if (next.omission() == null && seen.contains(nameOf(key))) {
        continue;
      }
      if (reason == null) {
        seen.add(nameOf(key));
        state.total++;
        if (seen.contains(nameOf(asLeftOut(next)))) {
          // Of the limits, only the depth can have kept out an item that is added later.
          state.leftOut.computeIfPresent(
              LeftOut.MAX_DEPTH,
              (_, it) ->
                  it.count() == 1 ? null : new LeftOut(it.reason(), it.count() - 1, it.example()));
        }
        parent.add(
            new Child(
                batch.type(),
                Content.of(Content.JSON, plan.item(key).getBytes(UTF_8)),
                JobOptions.DEFAULTS),
            own);
      } else if (!isCountFull(reason) && seen.add(nameOf(asLeftOut(next)))) {
        leaveOut(reason, key);
        parent.remember(asLeftOut(next));
      }
    }
    if (seen.size() > known) {
      parent.commit();
    }
  }

  private @Nullable String reasonAgainst(BatchPlan.Further next, int distance) {
    if (next.omission() != null) {
      return next.omission();
    }
    if (next.key().length() > BatchPlan.Further.MAX_KEY_LENGTH
        || (long) state.total * plan.item(next.key()).length() > context.policy().maxTreeBytes()) {
      return LeftOut.MEMORY;
    }
    if (distance > plan.growth().maxDepth()) {
      return LeftOut.MAX_DEPTH;
    }
    return state.total >= plan.growth().maxItems() ? LeftOut.MAX_ITEMS : null;
  }

  /** An item that was left out has a name of its own, since a shorter way may still lead to it. */
  private static String asLeftOut(BatchPlan.Further item) {
    return (item.omission() == null ? "\n" : "\r") + item.key();
  }

  private boolean isCountFull(String reason) {
    LeftOut counted = state.leftOut.get(reason);
    return counted != null && counted.count() >= MAX_LEFT_OUT;
  }

  private void leaveOut(String reason, String key) {
    state.leftOut.merge(
        reason,
        new LeftOut(reason, 1, key),
        (first, _) -> new LeftOut(reason, first.count() + 1, first.example()));
  }

  private Set<Digest> seenAmong(Stream<String> keys) {
    List<@Nullable Object[]> rows = new ArrayList<>();
    keys.forEach(key -> rows.add(new Object[] {Columns.id(batch.id()), nameOf(key).toBytes()}));
    return rows.isEmpty()
        ? new HashSet<>()
        : new HashSet<>(
            context.call(
                rest ->
                    rest.queryAll(
                        context.trees().sql("seen_keys"),
                        (row, _) -> Digest.ofDigest(row.getBytes(1)),
                        rows)));
  }
}
