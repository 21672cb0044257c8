package io.grapevine.cli;

import static io.grapevine.cli.common.PeerClient.parameter;

import io.grapevine.job.JobStatus;
import io.grapevine.job.WorkType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command line options for filtering jobs. */
final class JobFilterOptions {
  @Spec(Spec.Target.MIXEE)
  CommandSpec command = CommandSpec.create();

  @Option(
      names = "--dead",
      description = "Failed, expired or refused jobs that have not been retried.")
  boolean dead;

  @Option(names = "--retrying", description = "Jobs waiting for another attempt.")
  boolean retrying;

  @Option(names = "--type", paramLabel = "TYPE", description = "Jobs of this work type.")
  @Nullable WorkType type;

  @Option(
      names = "--status",
      paramLabel = "STATUS",
      split = ",",
      description = "Jobs with one of these statuses.")
  List<JobStatus> statuses = new ArrayList<>();

  @Option(names = "--label", paramLabel = "NAME=VALUE", description = "Jobs with this label.")
  List<String> labels = new ArrayList<>();

  @Option(names = "--error", paramLabel = "LINE", description = "Jobs with exactly this error.")
  @Nullable String error;

  /**
   * The query parameters; empty if no option is given.
   *
   * @param isForRetry whether to leave the statuses of {@code --dead} to the peer, which then also
   *     takes cancelled successors
   */
  List<String> parameters(boolean isForRetry) {
    List<String> query = new ArrayList<>();
    if (dead) {
      if (!statuses.stream().allMatch(JobStatus::isDead)) {
        throw new ParameterException(
            command.commandLine(), "A dead job cannot have this status. Omit --dead.");
      }
      query.add(
          statuses.isEmpty() && !isForRetry
              ? "retried=false&status=FAILED,EXPIRED,REFUSED"
              : "retried=false");
    }
    if (retrying) {
      query.add("retrying=true");
    }
    Optional.ofNullable(type).ifPresent(name -> query.add(parameter("type", name)));
    Optional.ofNullable(error).ifPresent(line -> query.add(parameter("error", line)));
    statuses.forEach(status -> query.add(parameter("status", status)));
    labels.forEach(label -> query.add(parameter("label", label)));
    return query;
  }
}
