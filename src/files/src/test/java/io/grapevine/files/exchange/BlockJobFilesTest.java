package io.grapevine.files.exchange;

import static io.grapevine.testing.JobSamples.ECHO;
import static io.grapevine.testing.JobSamples.SLOT_ORIGIN;
import static io.grapevine.testing.JobSamples.job;
import static io.grapevine.testing.JobSamples.peer;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.coordination.WorkTypeDescription;
import io.grapevine.files.BlockStore;
import io.grapevine.files.Tree;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.NoFiles;
import io.grapevine.work.Runs;
import io.grapevine.worker.Assignment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockJobFilesTest extends NoFiles implements WorkCatalog {
  private static final BlobId TREE = Tree.EMPTY.id();
  private static final Content NAMING =
      Content.of(Content.JSON, ("{\"files\":\"" + TREE + "\"}").getBytes(UTF_8));
  private static final JobSpec JOB =
      new JobSpec(
          job(1),
          ECHO,
          NAMING,
          JobOptions.builder().timeout(Duration.ofMinutes(1)).maxAttempts(1).build(),
          null,
          "ada");

  private final BlockJobFiles files = new BlockJobFiles(peer(99), this, this, Duration.ofDays(1));
  private final Map<Object, BlobId> shared = new ConcurrentHashMap<>();
  private final Map<Object, PeerId> readers = new ConcurrentHashMap<>();
  private final Map<PeerId, Digest> accepted = new ConcurrentHashMap<>();
  private final Map<PeerId, Digest> shown = new ConcurrentHashMap<>();
  @TempDir private Path folder;

  @Test
  void treesOfAPayloadAreSharedUntilTheJobIsOver() {
    files.share(JOB);
    assertThat(shared.values()).containsExactly(TREE);

    files.release(JOB.id());
    assertThat(shared).isEmpty();
  }

  @Test
  void treesOfAResultAreSharedAgainWhenItIsReadAfterARestartIfTheyWereKept() throws IOException {
    Assignment attempt = Runs.assignment(1);
    files.offerAgain(attempt, NAMING);
    assertThat(shared).isEmpty();
    store().keep(Tree.EMPTY.write(store()), Instant.now().plusSeconds(3600), List.of());

    files.offerAgain(attempt, NAMING);

    assertThat(shared).containsEntry(attempt, TREE);
  }

  @Test
  void treeOfAResultIsServedToItsRequester() throws IOException {
    Assignment attempt = Runs.assignment(1);
    Tree.EMPTY.write(store());

    files.offer(attempt, ECHO, NAMING);

    assertThat(readers).containsExactly(entry(attempt, attempt.requester()));
  }

  @Test
  void heirShowsAWorkerTheTicketThatItAccepts() {
    Assignment attempt = new Assignment(peer(1), new AttemptId(JOB.id(), 1), new ReservationId(7));
    files.serveToHeirs(attempt, ECHO, NAMING);

    files.takeOver(
        List.of(
            new JobEvent.Submitted(JOB.id(), Instant.EPOCH, JOB, attempt.requester()),
            new JobEvent.Awarded(
                JOB.id(),
                Instant.EPOCH,
                attempt.attempt(),
                peer(2),
                attempt.reservation(),
                JobSamples.TOKEN,
                SLOT_ORIGIN,
                List.of(),
                false)));

    await().until(() -> !accepted.isEmpty());
    assertThat(shown).containsExactly(entry(peer(2), accepted.get(attempt.requester())));
  }

  @Override
  public BlockStore store() {
    return new BlockStore(folder);
  }

  @Override
  public void shareTree(Object owner, BlobId tree) {
    shared.put(owner, tree);
  }

  @Override
  public void allow(Object owner, PeerId reader) {
    readers.put(owner, reader);
  }

  @Override
  public void acceptTicket(BlobId tree, PeerId source, Digest ticket) {
    accepted.put(source, ticket);
  }

  @Override
  public void fetchWithTickets(Object owner, BlobId tree, Map<PeerId, Digest> tickets) {
    shown.putAll(tickets);
  }

  @Override
  public void release(Object owner) {
    shared.remove(owner);
  }

  @Override
  public List<WorkTypeDescription> all() {
    return List.of(new WorkTypeDescription(ECHO, "", "true", "1"));
  }

  @Override
  public List<PayloadError> check(WorkType type, Content payload) {
    return List.of();
  }

  @Override
  public Set<String> files(WorkType type) {
    return Set.of("files");
  }
}
