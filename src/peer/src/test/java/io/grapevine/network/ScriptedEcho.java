package io.grapevine.network;

import io.grapevine.job.WorkType;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import io.grapevine.work.echo.EchoHandler;

/** Takes the jobs of {@code echo}, and does with them what a test wants. */
record ScriptedEcho(EchoHandler echo, Work work) implements WorkHandler {

  /** Runs one job or item. */
  interface Work {
    WorkResult run(WorkContext job) throws InterruptedException;
  }

  @Override
  public WorkType type() {
    return echo.type();
  }

  @Override
  public String description() {
    return echo.description();
  }

  @Override
  public String payloadSchema() {
    return echo.payloadSchema();
  }

  @Override
  public String example() {
    return echo.example();
  }

  @Override
  public int concurrency() {
    return echo.concurrency();
  }

  @Override
  public WorkResult run(WorkContext job) throws InterruptedException {
    return work.run(job);
  }
}
