package io.grapevine.rest.jobs;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.grapevine.coordination.Caller;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Interval;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.job.Job;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.rest.ApiClient;
import io.grapevine.rest.Parameters;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.AccessLevel;
import io.grapevine.rest.access.Requires;
import io.grapevine.rest.binding.RequestRecord;
import io.grapevine.rest.model.JobSubmission;
import io.grapevine.rest.model.JobView;
import io.grapevine.rest.model.PageView;
import io.grapevine.rest.model.ScheduleView;
import io.grapevine.rest.problem.ProblemException;
import io.grapevine.rest.problem.ProblemType;
import jakarta.validation.constraints.Max;
import jakarta.validation.constraints.Min;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/**
 * Creates, reads, lists, runs and deletes schedules. Schedule names are scoped per client. An
 * administrator can access another client's schedules with the {@code submitter} parameter.
 */
@RestController
@RequestMapping(path = ScheduleController.PATH, produces = MediaType.APPLICATION_JSON_VALUE)
final class ScheduleController {
  static final String PATH = "/api/v1/schedules";

  /**
   * The maximum page size. It is lower than for other lists, since each schedule has a payload of
   * up to 128 KB.
   */
  private static final int MAX_LIMIT = 100;

  /**
   * The members that a request may have. Response-only members are ignored, so a client can PUT
   * what it has read.
   */
  private static final Set<String> MEMBERS =
      Arrays.stream(ScheduleView.class.getRecordComponents())
          .map(RecordComponent::getName)
          .collect(Collectors.toUnmodifiableSet());

  private final ScheduleService schedules;
  private final SubmissionReader reader;
  private final WorkCatalog catalog;
  private final JobViews views;

  /**
   * A schedule to store. If only {@code paused} is set, the request pauses or resumes the existing
   * schedule.
   */
  record ScheduleSubmission(
      @Nullable String cron,
      @Nullable ZoneId zone,
      @Nullable Duration every,
      @Nullable JobSubmission job,
      @Nullable Boolean paused)
      implements RequestRecord {
    @Override
    public boolean ignores(String member) {
      return MEMBERS.contains(member);
    }

    @Override
    public void check(Errors errors) {
      boolean hasInterval = every != null || errors.has("every");
      boolean isOnlyPause = cron == null && zone == null && !hasInterval && job == null;
      if (isOnlyPause && (paused != null || errors.has("paused"))) {
        return;
      }
      if (hasInterval && (cron != null || zone != null)) {
        errors.add("must be left out if the schedule has every", cron != null ? "cron" : "zone");
      } else if (!hasInterval && cron == null) {
        errors.add("must be a cron expression such as 0 3 * * *, unless you give every", "cron");
      } else if (!errors.has("every")) {
        checkRecurrence(errors);
      }
      if (job == null) {
        errors.add("must be an object in the format of a job submission", "job");
      }
    }

    private void checkRecurrence(Errors errors) {
      try {
        var _ = recurrence();
      } catch (IllegalArgumentException wrong) {
        if (every == null) {
          errors.add(
              "must be a cron expression such as 0 3 * * *, but " + wrong.getMessage(), "cron");
        } else {
          errors.add("must be " + Interval.RANGE, "every");
        }
      }
    }

    Recurrence recurrence() {
      return every == null
          ? new Cron(requireNonNull(cron), requireNonNullElse(zone, ZoneId.of("UTC")))
          : new Interval(every);
    }
  }

  ScheduleController(
      ScheduleService schedules, SubmissionReader reader, WorkCatalog catalog, JobViews views) {
    this.views = views;
    this.schedules = schedules;
    this.reader = reader;
    this.catalog = catalog;
  }

  @PutMapping(path = "/{name}", consumes = MediaType.APPLICATION_JSON_VALUE)
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<ScheduleView> put(
      @PathVariable String name,
      @RequestBody ScheduleSubmission body,
      @RequestParam @Nullable String submitter,
      Caller caller,
      ApiClient client) {
    if (!Schedule.isName(name)) {
      throw Parameters.invalidParameter("name", "must consist of " + Schedule.NAME_RULE);
    }

    String owner = owner(submitter, caller, client);
    if (body.job() == null) {
      schedules.setPaused(schedule(name, owner), requireNonNull(body.paused()));
      return ResponseEntity.ok(view(schedule(name, owner)));
    }
    Schedule.Origin origin =
        owner.equals(client.name()) ? originOfCaller() : schedule(name, owner).origin();
    JobRequest job = reader.job(body.job(), owner, null);
    return switch (schedules.put(name, body.recurrence(), job, origin, body.paused())) {
      case ScheduleService.Stored(Schedule schedule, boolean isNew) ->
          ResponseEntity.status(isNew ? HttpStatus.CREATED : HttpStatus.OK).body(view(schedule));

      case ScheduleService.Refused(Submission reason) ->
          throw Submissions.refusal(reason, job.payload(), "/job");
    };
  }

  private static Schedule.Origin originOfCaller() {
    return Access.hasKey(SecurityContextHolder.getContext().getAuthentication())
        ? Schedule.Origin.KEY
        : Schedule.Origin.CLIENT;
  }

  @PostMapping("/{name}/run")
  @Requires(AccessLevel.SUBMIT)
  ResponseEntity<JobView> run(
      @PathVariable String name,
      @RequestParam @Nullable String submitter,
      Caller caller,
      ApiClient client) {
    Schedule schedule = schedule(name, owner(submitter, caller, client));
    Optional<Job> job = schedules.run(schedule);
    if (job.isEmpty()) {
      throw ProblemException.of(
          ProblemType.SCHEDULE_NOT_RUN,
          schedules
              .obstacle(schedule)
              .orElse("The schedule's last job is unfinished. Wait for it, or cancel it."));
    }
    return Submissions.created(views.accepted(job.get()));
  }

  @GetMapping("/{name}")
  @Requires(AccessLevel.READ)
  ScheduleView find(
      @PathVariable String name,
      @RequestParam @Nullable String submitter,
      Caller caller,
      ApiClient client) {
    return view(schedule(name, owner(submitter, caller, client)));
  }

  @GetMapping
  @Requires(AccessLevel.READ)
  PageView<ScheduleView> list(
      @RequestParam(defaultValue = Parameters.LIMIT_DEFAULT) @Min(1) @Max(MAX_LIMIT) int limit,
      @RequestParam(defaultValue = "") String cursor,
      Caller caller,
      ApiClient client) {
    String[] last = (cursor.isEmpty() ? "~" : cursor).split("~", 2);
    if (last.length < 2 || !WellFormedText.isWellFormed(cursor)) {
      throw Parameters.invalidParameter("cursor", "must be the nextCursor of an earlier page");
    }
    String owner = caller.isAdministrator() ? null : client.name();
    List<Schedule> found = schedules.list(owner, new Schedule.Id(last[0], last[1]), limit + 1);
    Schedule.Id end = found.size() > limit ? found.get(limit - 1).id() : null;
    return new PageView<>(
        found.stream().limit(limit).map(this::view).toList(),
        end == null ? null : end.name() + "~" + end.client());
  }

  @DeleteMapping(path = "/{name}", produces = MediaType.ALL_VALUE)
  @Requires(AccessLevel.SUBMIT)
  @ResponseStatus(HttpStatus.NO_CONTENT)
  void delete(
      @PathVariable String name,
      @RequestParam @Nullable String submitter,
      Caller caller,
      ApiClient client) {
    schedules.delete(schedule(name, owner(submitter, caller, client)).id());
  }

  private Schedule schedule(String name, String owner) {
    return schedules
        .find(new Schedule.Id(name, owner))
        .orElseThrow(
            () ->
                ProblemException.of(
                    ProblemType.NOT_FOUND,
                    "This client has no schedule with this name. GET "
                        + PATH
                        + " lists the schedules. An administrator can access another client's"
                        + " schedule with ?submitter=NAME."));
  }

  /**
   * Returns the owner of the requested schedule: the caller, or the client named in {@code
   * submitter}.
   */
  private static String owner(@Nullable String submitter, Caller caller, ApiClient client) {
    String own = client.name();
    String named = requireNonNullElse(submitter, own);
    if (!named.equals(own) && !caller.isAdministrator()) {
      throw ProblemException.of(
          ProblemType.RIGHT_MISSING,
          "Accessing another client's schedules requires the admin right.");
    }
    return WellFormedText.of(named);
  }

  private ScheduleView view(Schedule schedule) {
    return ScheduleView.of(schedule, schedules.obstacle(schedule).orElse(null), catalog);
  }
}
