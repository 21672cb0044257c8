package io.grapevine.service.doctor;

import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.monitoring.Finding;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.JobSamples;
import java.time.Instant;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class QuarantineCheckTest {
  @Test
  void quarantineIsNamedWithoutItsErrorAndOnlyIfTheWorkerIsPresent() {
    WorkType type = new WorkType("convert");
    FakeCoordinationService service = new FakeCoordinationService();
    QuarantineCheck check = new QuarantineCheck(service, service.names());
    service.quarantine(new Quarantine(peer(2), type, job(1), "secret"));
    assertThat(check.examine()).isEmpty();

    var laptop =
        JobSamples.announcement(
            peer(2), "laptop", new TreeSet<>(Set.of(type)), null, "1", Attributes.NONE);
    service.know(new KnownPeer(laptop, Instant.EPOCH, false));
    service.names().heard(peer(2), "laptop", null);

    assertThat(check.examine())
        .singleElement()
        .returns(Finding.Severity.WARNING, Finding::severity)
        .asString()
        .contains("convert", "laptop is in quarantine")
        .doesNotContain("secret");
  }
}
