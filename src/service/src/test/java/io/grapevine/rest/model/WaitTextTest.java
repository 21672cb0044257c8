package io.grapevine.rest.model;

import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Refusal;
import io.grapevine.job.RefusalReason;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WaitReason.AwaitedWorker;
import io.grapevine.job.WaitReason.Cause;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.NoArchive;
import java.time.Duration;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class WaitTextTest {
  private static final ZonedDateTime NOW =
      ZonedDateTime.parse("2026-03-02T14:00+01:00[Europe/Paris]");
  private static final AwaitedWorker GPU_BOX = new AwaitedWorker(peer(1), Duration.ofSeconds(280));

  private final PeerNames names = new PeerNames(peer(1), "gpu-box", new NoArchive());

  @Test
  void unknownTypeIsNamedWithTheKnownOnes() {
    WaitReason silence = new WaitReason(Cause.NO_WORKER, List.of(), List.of(), 1);
    assertThat(text("ehco", silence))
        .isEqualTo(
            "No machine offers `ehco`; the available work types are echo, http and web-scrape.");
    assertThat(text("echo", silence)).isEqualTo("No machine that offers `echo` has answered yet.");
  }

  @Test
  void requirementIsNamedOnlyIfEachMachineMissesIt() {
    Requirement gpu = new Requirement("gpu", Comparison.EQUALS, "yes");
    assertThat(text("echo", refused(Cause.NO_WORKER, RefusalReason.UNSUITABLE), gpu))
        .isEqualTo("No machine that offers `echo` has gpu=yes.");
    assertThat(text("echo", refused(Cause.NO_WORKER, RefusalReason.UNAVAILABLE), gpu))
        .isEqualTo("No machine can run the job now. gpu-box: why.");
    assertThat(text("echo", refused(Cause.TOO_LARGE, RefusalReason.UNSUITABLE), gpu))
        .isEqualTo("The job is too large. gpu-box: why.");
  }

  @Test
  void busyMachinesAreNamedWithTheFirstExpectedEnd() {
    names.heard(peer(2), "laptop", null);
    AwaitedWorker laptop = new AwaitedWorker(peer(2), null);
    assertThat(busy(Cause.BUSY, 1, laptop)).isEqualTo("laptop is busy.");
    assertThat(busy(Cause.BUSY, 1, GPU_BOX)).isEqualTo("gpu-box is busy until about 14:05 CET.");
    assertThat(busy(Cause.BUSY, 3, GPU_BOX, laptop))
        .isEqualTo(
            "gpu-box and laptop are busy, the first until about 14:05 CET. 3 such jobs are"
                + " waiting.");
    assertThat(busy(Cause.BETTER_WORKER, 1, GPU_BOX))
        .startsWith("A machine is free, but the job is waiting for a faster one: gpu-box is busy");
  }

  @Test
  void lastAttemptNamesTheMachineThatItWaitsFor() {
    assertThat(busy(Cause.OTHER_WORKER, 1, GPU_BOX))
        .endsWith("its last attempt is waiting for a different one: gpu-box.");
  }

  @Test
  void quarantineNamesTheType() {
    assertThat(busy(Cause.QUARANTINE, 1)).contains("keep failing `echo`");
  }

  @Test
  void outageNamesTheBucket() {
    assertThat(busy(Cause.BUCKET, 1)).contains("written to the bucket");
  }

  @Test
  void fullDiskComesWithAdvice() {
    assertThat(busy(Cause.DISK_FULL, 1)).contains("too little space", "Free some space");
  }

  private static WaitReason refused(Cause cause, RefusalReason reason) {
    return new WaitReason(cause, List.of(), List.of(new Refusal(1, peer(1), reason, "why")), 1);
  }

  private String busy(Cause cause, int waiting, AwaitedWorker... workers) {
    return text("echo", new WaitReason(cause, List.of(workers), List.of(), waiting));
  }

  private String text(String type, WaitReason reason, Requirement... hard) {
    List<WorkType> types = Stream.of("web-scrape", "echo", "http").map(WorkType::new).toList();
    Announcement own =
        JobSamples.announcement(
            peer(1), "gpu-box", new TreeSet<>(types), null, "1", Attributes.NONE);
    Requirements wanted = new Requirements(List.of(hard), List.of());
    JobSpec job =
        new JobSpec(
            job(1),
            new WorkType(type),
            content("1"),
            JobSamples.OPTIONS.toBuilder().requirements(wanted).build(),
            null,
            "ada");
    return new WaitText(names, List.of(new KnownPeer(own, NOW.toInstant(), true)), NOW)
        .sentence(job, reason);
  }
}
