package io.grapevine.starter.handlers;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobId;
import io.grapevine.client.JobInfo;
import io.grapevine.client.JobResult;
import io.grapevine.client.JobStatus;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.tree.FilePlaces;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.files.EndOfStream;
import io.grapevine.files.FileLayout;
import io.grapevine.files.TemporaryFolders;
import io.grapevine.job.AttemptEnd;
import io.grapevine.job.Content;
import io.grapevine.job.Failure;
import io.grapevine.job.Job;
import io.grapevine.job.Outcome;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.starter.payloads.PathModule;
import io.grapevine.starter.payloads.Payloads;
import io.grapevine.work.WorkContext;
import io.grapevine.work.runner.CurrentJob;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ParameterizedTypeReference;
import org.springframework.core.ResolvableType;

/** Converts between the peer's internal types and those of the stable public API. */
public final class ClientViews {
  private ClientViews() {}

  public static io.grapevine.job.JobId internal(JobId id) {
    return new io.grapevine.job.JobId(id.value());
  }

  public static JobId id(io.grapevine.job.JobId id) {
    return new JobId(id.value());
  }

  public static JobStatus status(io.grapevine.job.JobStatus status) {
    return switch (status) {
      case SOLICITING -> JobStatus.QUEUED;
      case DIALING -> JobStatus.RUNNING;
      default -> JobStatus.valueOf(status.name());
    };
  }

  static JobInfo job(Job job, PeerNames names) {
    List<JobInfo.Attempt> attempts = new ArrayList<>();
    for (Job.Attempt it : job.attempts()) {
      if (it.startedAt() != null && it.end() != AttemptEnd.NOT_BEGUN) {
        attempts.add(
            new AttemptState(
                names.label(it.worker()),
                it.startedAt(),
                Optional.ofNullable(it.endedAt()),
                it.detail(),
                Optional.ofNullable(it.stackTrace())));
      }
    }
    return new JobState(
        id(job.id()),
        job.spec().type().name(),
        status(job.status()),
        job.spec().options().labels(),
        job.submittedAt(),
        Optional.ofNullable(job.spec().options().runAt()),
        Optional.ofNullable(job.finishedAt()),
        attempts,
        Optional.ofNullable(job.outcome()).map(Outcome::failure).map(Failure::detail));
  }

  static ScheduleInfo schedule(Schedule it) {
    Recurrence recurrence = it.definition() == null ? null : it.definition().recurrence();
    return new ScheduleState(
        it.id().name(),
        recurrence instanceof Cron cron ? Optional.of(cron.expression()) : Optional.empty(),
        recurrence instanceof Interval every ? Optional.of(every.length()) : Optional.empty(),
        Optional.of(it.nextRunAt()).filter(_ -> !it.isPaused()),
        Optional.ofNullable(it.lastJob()).map(ClientViews::id),
        it.skips() == null ? 0 : it.skips().count());
  }

  private record JobState(
      JobId id,
      String type,
      JobStatus status,
      Map<String, String> labels,
      Instant submittedAt,
      Optional<Instant> runAt,
      Optional<Instant> finishedAt,
      List<JobInfo.Attempt> attempts,
      Optional<String> failure)
      implements JobInfo {}

  private record AttemptState(
      String worker,
      Instant startedAt,
      Optional<Instant> endedAt,
      String detail,
      Optional<String> stackTrace)
      implements JobInfo.Attempt {}

  private record ScheduleState(
      String name,
      Optional<String> cron,
      Optional<Duration> every,
      Optional<Instant> nextRunAt,
      Optional<JobId> lastJob,
      long skippedTurns)
      implements ScheduleInfo {}

  /**
   * The result of a job.
   *
   * @param onDownload gets the digests of the stored files that the application has read whole
   */
  public record Result(
      JobId job, Content content, Payloads payloads, Consumer<List<Digest>> onDownload)
      implements JobResult {
    @Override
    public String mediaType() {
      return content.mediaType();
    }

    @Override
    public <T> T as(ParameterizedTypeReference<T> type) {
      return read(type, files -> FileLayout.save(files, defaultFolder()));
    }

    @Override
    public <T> T as(ParameterizedTypeReference<T> type, Path folder) {
      return read(type, files -> FileLayout.save(files, Files.createDirectories(folder)));
    }

    private <T> T read(ParameterizedTypeReference<T> type, FilePlaces.Destination files) {
      T value = payloads.readValue(content, payloads.json().constructType(type.getType()), files);
      reportDownload();
      return value;
    }

    private static Path defaultFolder() throws IOException {
      Optional<CurrentJob> running = CurrentJob.get();
      return running.isPresent() ? running.get().context().folder() : TemporaryFolders.root();
    }

    @Override
    public byte[] bytes() {
      byte[] bytes = content.bytes().array().clone();
      reportDownloadOfBody();
      return bytes;
    }

    @Override
    public InputStream stream() {
      return new EndOfStream(content.bytes().stream(), this::reportDownloadOfBody);
    }

    private void reportDownloadOfBody() {
      if (!content.isComposite()) {
        reportDownload();
      }
    }

    private void reportDownload() {
      if (content.hasBlobs()) {
        onDownload.accept(content.blobs().map(Blob::digest).toList());
      }
    }
  }

  record Item(JobTrees.Ended child, Supplier<JobResult> result) implements BatchItemResult {
    @Override
    public int index() {
      return child.place() - 1;
    }

    @Override
    public Optional<String> failure() {
      return Optional.ofNullable(child.failure()).map(Failure::detail);
    }

    @Override
    public <T> T as(ParameterizedTypeReference<T> type) {
      JobResult found = child.failure() == null ? result.get() : null;
      if (found == null
          || !(PathModule.isFile(ResolvableType.forType(type).toClass())
              || Content.isJson(found.mediaType()))) {
        throw new IllegalStateException(
            "Item %s has no JSON result. %s".formatted(index(), failure().orElse("")));
      }
      return found.as(type);
    }
  }

  record Context(String type, WorkContext job) implements JobContext {
    @Override
    public Map<String, String> labels() {
      return job.labels();
    }

    @Override
    public JobId id() {
      return ClientViews.id(job.attempt().job());
    }

    @Override
    public int attempt() {
      return job.attempt().number();
    }

    @Override
    public Duration timeLeft() {
      return job.timeLeft();
    }

    @Override
    public boolean isCancelled() {
      return job.isCancelled();
    }

    @Override
    public void progress(int percent, @Nullable String message) {
      job.progress(percent, message);
    }

    @Override
    public void log(@Nullable String line) {
      job.log(line == null ? null : line + "\n");
    }

    @Override
    public Path folder() {
      try {
        return job.folder();
      } catch (IOException failed) {
        throw new UncheckedIOException(failed);
      }
    }
  }
}
