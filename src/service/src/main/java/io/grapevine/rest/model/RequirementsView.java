package io.grapevine.rest.model;

import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Requirements on the worker. */
public record RequirementsView(@Nullable List<Item> hard, @Nullable List<Item> soft) {

  static @Nullable RequirementsView of(Requirements requirements) {
    return requirements.isEmpty()
        ? null
        : new RequirementsView(
            requirements.hard().stream().map(Item::of).toList(),
            requirements.soft().stream().map(Item::of).toList());
  }

  public record Item(String attribute, Comparison is, String value) {
    static Item of(Requirement requirement) {
      return new Item(requirement.attribute(), requirement.comparison(), requirement.value());
    }

    /**
     * Converts this item to its domain type.
     *
     * @throws IllegalArgumentException if no worker can meet the comparison with this value
     */
    public Requirement toRequirement() {
      return new Requirement(attribute, is, value);
    }
  }
}
