package io.grapevine.starter.handlers;

import io.grapevine.client.JobId;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.schedule.ScheduleService;
import io.grapevine.starter.transactions.JobTransactions.Change;
import io.grapevine.starter.transactions.JobTransactions.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Supplier;

/** The schedules of a {@link PeerJobClient}. Their changes wait for the caller's transaction. */
record ClientSchedules(PeerJobClient client, Supplier<PeerJobClient.Parts> parts, String name) {
  private static final int SCHEDULES_PER_PAGE = 100;

  void put(String schedule, Recurrence recurrence, JobRequest job, Schedule.Origin origin) {
    if (client.transaction().isPresent()) {
      PeerJobClient.callStore(() -> scheduling().refusal(schedule, job))
          .ifPresent(PeerJobClient::accepted);
    }
    change(
        Operation.PUT_SCHEDULE,
        schedule,
        () -> {
          if (scheduling().put(schedule, recurrence, job, origin, null)
              instanceof ScheduleService.Refused(Submission reason)) {
            PeerJobClient.accepted(reason);
          }
        });
  }

  Optional<Schedule> findSchedule(String schedule) {
    return scheduling().find(new Schedule.Id(schedule, name));
  }

  List<ScheduleInfo> schedules() {
    List<ScheduleInfo> all = new ArrayList<>();
    List<Schedule> page;
    do {
      // Read in pages, because a stored schedule includes its payload.
      var after = new Schedule.Id(all.isEmpty() ? "" : all.getLast().name(), name);
      page = PeerJobClient.callStore(() -> scheduling().list(name, after, SCHEDULES_PER_PAGE));
      page.forEach(it -> all.add(ClientViews.schedule(it)));
    } while (page.size() == SCHEDULES_PER_PAGE);
    return List.copyOf(all);
  }

  void setSchedulePaused(String schedule, boolean paused) {
    client
        .transaction()
        .ifPresent(
            open -> {
              if (!open.scheduleExistsAfterCommit(schedule).orElseGet(() -> isStored(schedule))) {
                throw unknownSchedule(schedule);
              }
            });
    change(Operation.PAUSE_SCHEDULE, schedule, () -> scheduling().setPaused(own(schedule), paused));
  }

  Optional<JobId> runSchedule(String schedule) {
    return PeerJobClient.callStore(() -> scheduling().run(own(schedule)))
        .map(job -> ClientViews.id(job.id()));
  }

  void deleteSchedule(String schedule) {
    change(
        Operation.DELETE_SCHEDULE,
        schedule,
        () -> scheduling().delete(new Schedule.Id(schedule, name)));
  }

  /** Changes a schedule now, or after the commit of the caller's transaction. */
  private void change(Operation operation, String schedule, Runnable action) {
    client
        .transaction()
        .ifPresentOrElse(
            it -> it.defer(new Change(operation, schedule, action)),
            () -> PeerJobClient.updateStore(action));
  }

  private ScheduleService scheduling() {
    return parts.get().schedules();
  }

  private Schedule own(String schedule) {
    return findSchedule(schedule).orElseThrow(() -> unknownSchedule(schedule));
  }

  private boolean isStored(String schedule) {
    return PeerJobClient.callStore(() -> findSchedule(schedule)).isPresent();
  }

  private static NoSuchElementException unknownSchedule(String schedule) {
    return new NoSuchElementException("There is no schedule " + schedule + ".");
  }
}
