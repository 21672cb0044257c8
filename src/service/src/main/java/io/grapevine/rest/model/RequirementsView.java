package io.grapevine.rest.model;

import static io.grapevine.rest.model.JobSubmission.orEmpty;

import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.rest.binding.RequestRecord;
import jakarta.validation.constraints.NotNull;
import jakarta.validation.constraints.Pattern;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The JSON form of a job's requirements on worker attributes. */
public record RequirementsView(@Nullable List<Item> hard, @Nullable List<Item> soft)
    implements RequestRecord {

  static @Nullable RequirementsView of(Requirements requirements) {
    return requirements.isEmpty()
        ? null
        : new RequirementsView(
            requirements.hard().stream().map(Item::of).toList(),
            requirements.soft().stream().map(Item::of).toList());
  }

  @Override
  public void check(Errors errors) {
    if (orEmpty(hard).size() + orEmpty(soft).size() > Requirements.MAX_COUNT) {
      errors.add(
          "are too many: at most %s, hard and soft together".formatted(Requirements.MAX_COUNT));
    }
  }

  Requirements toRequirements() {
    return new Requirements(
        orEmpty(hard).stream().map(Item::toRequirement).toList(),
        orEmpty(soft).stream().map(Item::toRequirement).toList());
  }

  public record Item(
      @NotNull(message = "is required: the name of an attribute")
          @Pattern(
              regexp = "(?! *$)[ -~]{1,63}",
              message = "must have 1 to 63 printable ASCII characters")
          String attribute,
      @NotNull(message = "is required: a comparison, such as EQUALS") Comparison is,
      @NotNull(message = "is required: a string")
          @Pattern(
              regexp = "[ -~]{0,255}",
              message = "must have at most 255 printable ASCII characters")
          String value)
      implements RequestRecord {
    static Item of(Requirement requirement) {
      return new Item(requirement.attribute(), requirement.comparison(), requirement.value());
    }

    @Override
    public void check(Errors errors) {
      try {
        if (Stream.of("attribute", "is", "value").noneMatch(errors::has)) {
          var _ = toRequirement();
        }
      } catch (IllegalArgumentException invalid) {
        errors.add("is invalid: " + invalid.getMessage());
      }
    }

    Requirement toRequirement() {
      return new Requirement(attribute, is, value);
    }
  }
}
