package io.grapevine.doctor;

import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.libp2p.multiformats.Multiaddr;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Records the most recent failure of {@code serve --join}. No peer is running after such a failure,
 * so it is saved in a file for the doctor command. The first line holds the error message, and the
 * remaining lines hold the inviter's unreachable addresses.
 *
 * @param data the directory that contains the peer's keys
 */
public record FailedJoin(Path data) {

  private Path file() {
    return data.resolve("failed-join");
  }

  /**
   * Saves a failure.
   *
   * @param missed the inviter's unreachable addresses, or an empty list if it responded
   */
  public void record(String failure, List<Multiaddr> missed) throws IOException {
    List<String> lines = new ArrayList<>(List.of(failure.replaceAll("\\s+", " ")));
    missed.stream().filter(Multiaddr::isPlainTcp).forEach(one -> lines.add(one.toString()));
    Files.write(file(), lines);
  }

  /** Deletes the saved failure after a successful join. */
  public void forget() throws IOException {
    Files.deleteIfExists(file());
  }

  /**
   * Diagnoses the saved failure, probing its addresses again. Returns empty if no join has failed.
   * Takes at most five seconds.
   */
  public Optional<Finding> examine() {
    try {
      List<String> lines = Files.readAllLines(file());
      List<Multiaddr> missed = new ArrayList<>();
      for (String line : lines.stream().skip(1).toList()) {
        missed.add(Multiaddr.parse(line));
      }
      return lines.stream().findFirst().map(failure -> explain(failure, missed));
    } catch (IOException none) {
      return Optional.empty();
    }
  }

  private static Finding explain(String failure, List<Multiaddr> missed) {
    String lead = "This machine could not join. ";
    if (missed.isEmpty()) {
      // The saved message describes the problem in its first sentence, and the remedy in the rest.
      String[] parts = failure.split("(?<=[.]) ", 2);
      return Finding.error(
          "join", lead + parts[0], parts.length > 1 ? parts[1] : "Run grapevine invite again.");
    }
    Diagnosis found = Diagnosis.of("the inviting machine", missed);
    String advice =
        found.cause() == Diagnosis.Cause.OPEN
            ? "The inviting machine is reachable now. Run the same join command again."
            : found.advice() + " Then create a new invitation and join again.";
    return Finding.error("join", lead + found.message(), advice);
  }
}
