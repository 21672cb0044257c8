package io.grapevine.run.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Job;
import io.grapevine.rest.FakeMembers;
import io.grapevine.run.FakeRuns;
import io.grapevine.run.request.RunRequest;
import io.grapevine.run.store.Run;
import io.grapevine.testing.JobStories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class JobsCommandTest {
  private FakeRuns peer;

  @BeforeEach
  void start(@TempDir Path home) throws IOException {
    peer = new FakeRuns(home);
    peer.service.names().heard(FakeMembers.OTHER, "box", null);
  }

  @AfterEach
  void stop() throws IOException {
    peer.close();
  }

  @Test
  void jobsNamesAShellInsteadOfTheScriptThatStartsIt() throws IOException {
    peer.create(
        Stream.concat(Stream.of("run", "--"), RunRequest.SHELL.stream()).toArray(String[]::new));

    assertThat(jobs()).contains("(shell)").doesNotContain("sh -c");
  }

  @Test
  void jobsNamesAWorkerThatThisPeerCannotReach() throws Exception {
    JobStories.start(peer.service, peer.submit(peer.create("run", "make")));
    assertThat(jobs()).contains("is on box, which is not connected now");
    assertThat(peer.grapevine("jobs", "--json")).isZero();
    assertThat(peer.user.out()).contains("\"machines\":[\"box\"]");

    peer.members.remove(FakeMembers.OTHER);
    assertThat(jobs()).contains("waits, since box has left the network");
  }

  @Test
  void jobsOfAPoolBecomeOneRow() throws IOException {
    JobStories.start(peer.service, worker("py-a"));
    JobStories.start(peer.service, worker("py-a"));
    worker("py-a");
    worker("py-b");

    assertThat(jobs())
        .containsPattern("py-a .* train.py +2 workers on box \\(2\\); 1 more waiting for a slot")
        .containsPattern("py-b .* train.py +waits for a slot")
        .hasLineCount(3);
  }

  @Test
  void damagedRecordIsNamedAndHidesNoOtherRun() throws IOException {
    peer.create("run", "true").close(Run.Ending.withoutResult(0, "all is well", true));
    peer.database
        .writer()
        .submit(
            batch ->
                batch.add(
                    "INSERT INTO runs (peer, number, request, is_open, definition, state) SELECT"
                        + " peer, 2, 'x', 0, definition, ? FROM runs",
                    new byte[4]))
        .join();

    assertThat(jobs()).contains("all is well");
    assertThat(peer.user.errors()).contains("record of run 2 is damaged");
    assertThat(peer.grapevine("retry")).isEqualTo(Run.FAILED);
    assertThat(peer.user.errors()).contains("record of run 2 is damaged");
  }

  private Job worker(String pool) {
    return peer.service.given(
        "run", "{}", Map.of("from", "python", "pool", pool, "name", "train.py"));
  }

  private String jobs() throws IOException {
    assertThat(peer.grapevine("jobs")).as(peer.user.errors()).isZero();
    return peer.user.out();
  }
}
