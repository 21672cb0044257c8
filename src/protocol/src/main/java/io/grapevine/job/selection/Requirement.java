package io.grapevine.job.selection;

/** A condition on one attribute of a worker. */
public record Requirement(String attribute, Comparison comparison, String value) {
  /**
   * @throws IllegalArgumentException if the attribute or value is too long, or if no worker can
   *     meet the comparison with this value
   */
  public Requirement {
    Attributes.check(attribute, value);
    if (!comparison.accepts(value)) {
      throw new IllegalArgumentException(
          "%s needs %s, not '%s'"
              .formatted(
                  comparison,
                  switch (comparison) {
                    case CONTAINS -> "one value without commas or surrounding spaces";
                    case USES -> "a number above 0";
                    default -> "a number";
                  },
                  value));
    }
  }

  /** Whether a worker with the given attributes meets this requirement. */
  public boolean isMetBy(Attributes attributes) {
    return comparison.isMet(attributes.find(attribute), value);
  }
}
