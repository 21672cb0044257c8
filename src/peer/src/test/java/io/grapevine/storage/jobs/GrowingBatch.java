package io.grapevine.storage.jobs;

import io.grapevine.coordination.Child;
import io.grapevine.coordination.ChildPolicy;
import io.grapevine.coordination.WorkCatalog;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Outcome;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.batch.LeftOut;
import io.grapevine.network.TestPeer;
import io.grapevine.storage.sql.Columns;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.PeerSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A stored batch without a scheduler or workers. Its items succeed when the test says so. */
public final class GrowingBatch implements AutoCloseable {
  private static final JobId ID = JobSamples.job(0);

  private final Database database = Database.open(DatabaseConfig.of("memory"));
  private final InstantSource clock = InstantSource.fixed(JobSamples.START);
  private final SqlJobStore store =
      JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, clock);
  private final List<JobSpec> items = new ArrayList<>();
  private final Parent.Context context;

  public GrowingBatch(Content list, BatchPlan plan) {
    JobTables tables = new JobTables(StoredJobs.SELF, database, clock);
    context =
        new Parent.Context(
            StoredJobs.SELF,
            store.storage,
            tables,
            new SqlJobTrees(database, tables),
            new AnyChild(),
            PeerSettings.spool(),
            clock,
            new HashMap<>(Map.of(ID, plan)));
    store.enqueue(submitted(ID, list, null), null).join();
    var _ =
        context.call(
            batch -> new Promotion(batch, tables, database.dialect(), clock.instant()).run());
    takeTurn();
  }

  /** The payloads of all items so far. */
  public List<String> items() {
    return items.stream().map(item -> item.payload().bytes().text()).toList();
  }

  public List<LeftOut> leftOut() {
    return store.trees().counts(ID).leftOut();
  }

  /** Stores a result for the item at a place, and lets the batch follow it. */
  public void succeed(int place, Content result) {
    var _ =
        context.call(
            batch ->
                batch.execute(
                    "UPDATE jobs SET outcome = 'SUCCEEDED', waits_for = NULL, result_type = ?,"
                        + " result_digest = ?, result = ? WHERE id = ?",
                    result.mediaType(),
                    result.digest().toBytes(),
                    result.bytes().array(),
                    Columns.id(items.get(place - 1).id())));
    takeTurn();
  }

  private void takeTurn() {
    try {
      Parent.takeTurn(context, ID);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private static JobEvent.Submitted submitted(JobId id, Content payload, @Nullable JobId parent) {
    return new JobEvent.Submitted(
        id,
        JobSamples.START,
        new JobSpec(id, JobSamples.ECHO, payload, JobSamples.OPTIONS, parent, "ada"),
        StoredJobs.SELF);
  }

  @Override
  public void close() {
    store.close();
    database.close();
  }

  private final class AnyChild implements ChildPolicy {
    private int ids;

    @Override
    public Optional<String> refusal(Job parent, Child child) {
      return Optional.empty();
    }

    @Override
    public JobEvent.Submitted entry(JobSpec parent, Child child) {
      return submitted(JobSamples.job(++ids), child.payload(), ID);
    }

    @Override
    public WorkCatalog catalog() {
      return new TestPeer.EmptyCatalog();
    }

    @Override
    public long maxTreeBytes() {
      return Long.MAX_VALUE;
    }

    @Override
    public void stored(List<JobEvent.Submitted> children) {
      children.forEach(child -> items.add(child.spec()));
    }

    @Override
    public void ended(List<JobEvent> history, @Nullable Outcome signed) {}
  }
}
