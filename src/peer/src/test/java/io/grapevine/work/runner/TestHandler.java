package io.grapevine.work.runner;

import io.grapevine.job.WorkType;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;

/** A handler that is one lambda. */
public record TestHandler(
    WorkType type, String payloadSchema, String example, int concurrency, Work work)
    implements WorkHandler {
  public static final WorkType TYPE = new WorkType("test");

  /** What the handler does. */
  public interface Work {
    WorkResult run(WorkContext job) throws InterruptedException;
  }

  public static TestHandler of(Work work) {
    return new TestHandler(TYPE, "{}", "{}", 2, work);
  }

  static TestHandler withSchema(String schema, String example) {
    return new TestHandler(TYPE, schema, example, 2, job -> new WorkResult(job.payload()));
  }

  @Override
  public String description() {
    return "Does what a test wants.";
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    return work.run(job);
  }
}
