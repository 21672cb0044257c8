package io.grapevine.chaos;

import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * Runs the clusters one after another, since several on two processors starve each other. They are
 * one class, so that no other JVM of the build stands still while it waits for its turn.
 */
@Tag("nightly")
class ChaosIT {
  @Nested
  class Faults extends RandomFaults {}

  @Nested
  class TakeOvers extends TakeOver {}

  @Nested
  class Outages extends StoreOutage {}
}
