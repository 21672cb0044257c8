package io.grapevine.run.job;

import io.grapevine.cli.client.CommandException;
import io.grapevine.cli.client.Json;
import io.grapevine.cli.client.PeerException;
import io.grapevine.coordination.BatchService;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.files.BlockStore;
import io.grapevine.files.FileExchange;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobStatus;
import io.grapevine.job.StopSignal;
import io.grapevine.job.batch.BatchProgress;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.files.Trees;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.run.channel.ChannelException;
import io.grapevine.run.channel.JobChannel;
import io.grapevine.run.channel.JobChannels;
import io.grapevine.run.sandbox.Lending;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Submits, watches and cancels the jobs of the user's own runs, inside the peer. */
public record RunJobs(
    CoordinationService service,
    JobJournal journal,
    BatchService batches,
    JobChannels channels,
    FileExchange files,
    Trees trees,
    Machines machines) {

  /** The peer cannot accept a job now. The same request may succeed later. */
  public static final class BusyException extends CommandException {
    private static final long serialVersionUID = 1L;

    BusyException(String message) {
      super(message);
    }
  }

  /** A request of this peer's own user. The same key never makes a second job. */
  public static JobRequest request(Content payload, JobOptions options, @Nullable String key) {
    return new JobRequest(Lending.TYPE, payload, options, Access.OWN_NAME, key);
  }

  /** The store for the user's files. */
  public BlockStore store() {
    return files.store().chargedTo(Access.OWN_NAME);
  }

  /**
   * Submits a job for the trusted machines, and waits until it is durable.
   *
   * @throws BusyException if the peer may or may not have it; then repeat the call
   * @throws CommandException if it is refused
   */
  public JobId submit(JobRequest request) throws CommandException {
    Submission answer;
    try {
      answer = service.submit(machines.restrictToTrusted(request));
    } catch (ProblemException untrusted) {
      throw new PeerException(untrusted.type().status(), untrusted.detail());
    }
    return switch (answer) {
      case Submission.Accepted(Job job) -> job.id();
      case Submission.Repeated(Job job) -> job.id();
      case Submission.KeyConflict(JobId existing) -> existing;
      case Submission.InvalidPayload(List<PayloadError> errors) ->
          throw new CommandException(
              "Your peer refuses the run: %s %s"
                  .formatted(errors.getFirst().pointer(), errors.getFirst().detail()));
      case Submission.OutOfRange(String field, String detail) ->
          throw new CommandException("Your peer refuses the run: %s %s".formatted(field, detail));
      case Submission.QueueFull _ -> throw new BusyException("The queue of your peer is full.");
      case Submission.OverQuota over -> throw new BusyException(over.detail());
      case Submission.NotAccepting not -> throw new BusyException(not.detail());
      case Submission.StorageUnavailable store ->
          throw new BusyException(store.trouble().sentence());
    };
  }

  /** The job that a request with this key has made, if there was one. */
  public Optional<JobId> madeBy(String key) {
    return request(Content.of(Content.JSON, new byte[0]), JobOptions.DEFAULTS, key)
        .key()
        .flatMap(journal::jobOf);
  }

  /** Empty if there is no id, or if the job has ended so long ago that it was deleted. */
  public Optional<Job> find(@Nullable JobId id) {
    return Optional.ofNullable(id).flatMap(journal::find);
  }

  public boolean isRunning(@Nullable JobId id) {
    return find(id).filter(job -> job.status() == JobStatus.RUNNING).isPresent();
  }

  public boolean isOver(@Nullable JobId id) {
    return id != null && find(id).map(job -> job.status().isFinal()).orElse(true);
  }

  /** The progress of a batch in items; all zero for a single job. */
  public BatchProgress progress(Job job) {
    return (job.spec().isBatch() ? batches.progress(job.id()) : Optional.<BatchProgress>empty())
        .orElse(new BatchProgress(0, 0, 0, 0, 0, 0));
  }

  /** Whether a machine has been given the job, or a share of the batch. */
  public boolean hasBegun(Job job) {
    return !job.attempts().isEmpty() || progress(job).shares() > 0;
  }

  /** The JSON that the worker of a single job has delivered. */
  public Optional<JsonNode> result(Job job) throws IOException {
    Content result = job.spec().isBatch() ? null : journal.result(job.id()).orElse(null);
    if (result == null) {
      return Optional.empty();
    }
    try (InputStream in = result.bytes().stream()) {
      return Optional.of(Json.read(in.readAllBytes()));
    }
  }

  /**
   * Cancels a job unless it is over.
   *
   * @param signal for its command, which then ends by itself; null to end the job at once
   */
  public void cancel(JobId id, @Nullable StopSignal signal) {
    var _ = service.cancel(id, "cancelled by the client", signal);
  }

  /** Cancels a job that no machine would ever take. The page recognises it by this reason. */
  public void cancelAsHopeless(JobId id) {
    var _ = service.cancel(id, "no machine can run it", StopSignal.TERMINATE);
  }

  public JobWatch watch(JobId id) {
    return new JobWatch(service, journal, id, _ -> {});
  }

  /**
   * Opens a channel to the attempt that runs now. It breaks when that attempt is given up.
   *
   * @throws IOException for which {@link #isTemporary} holds if the job does not run now
   */
  public JobChannel open(JobId id, String name) throws IOException {
    JobWatch watch = watch(id);
    try {
      Job job = watch.get();
      Job.Attempt attempt = JobWatch.current(job);
      if (job.status().isFinal()) {
        throw new ChannelException("The job is over.");
      } else if (attempt == null) {
        throw ChannelException.temporary("The job waits for a worker.");
      }
      return new WatchedChannel(watch.open(channels, attempt, name), watch);
    } catch (IOException | RuntimeException failed) {
      watch.close();
      throw failed instanceof IOException checked
          ? checked
          : new IOException(failed.getMessage(), failed);
    }
  }

  /** Whether a channel that has failed in this way may work at the next try. */
  public static boolean isTemporary(Exception failure) {
    return !(failure instanceof ChannelException refusal) || refusal.isTemporary();
  }

  private record WatchedChannel(JobChannel channel, JobWatch watch) implements JobChannel {
    @Override
    public String name() {
      return channel.name();
    }

    @Override
    public InputStream input() throws IOException {
      return channel.input();
    }

    @Override
    public OutputStream output() throws IOException {
      return channel.output();
    }

    @Override
    public void closeWrite() throws IOException {
      channel.closeWrite();
    }

    @Override
    public void close() {
      channel.close();
      watch.close();
    }
  }
}
