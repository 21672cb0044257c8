package io.grapevine.run.worker;

import io.grapevine.job.selection.Readiness;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What a machine lacks for a command, until its owner changes something. A refusal carries it as
 * its code, so that the requester can name the remedy.
 */
public enum Lack {
  NOT_LENT("does not lend to you. Its owner can run: grapevine lend --to NAME"),
  NO_CONTAINERS("has neither Docker nor Podman"),
  ONLY_CONTAINERS("lends only containers"),
  NO_GPU("has no GPU"),
  NO_PROGRAM("has no program");

  private final String text;

  Lack(String text) {
    this.text = text;
  }

  /** The lack that a refusal names; empty for every other code. */
  public static Optional<Lack> ofCode(String code) {
    return Stream.of(values()).filter(lack -> lack.code().equals(code)).findAny();
  }

  /** Its name on the wire, such as {@code no-gpu}. */
  public String code() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  Readiness readiness() {
    return readiness("");
  }

  /** The same with the name of what is missing. */
  Readiness readiness(String name) {
    return Readiness.unequipped((text + " " + name).strip()).withCode(code());
  }
}
