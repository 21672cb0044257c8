package io.grapevine.storage.backend;

import io.grapevine.job.Content;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.JobSamples;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;

/** A process that writes jobs until it is killed, and says of each what is durable. */
final class CrashingWriter {
  static final String ADMITTED = "admitted";
  static final String CONCLUDED = "concluded";
  private static final int THREADS = 8;
  private static final int JOBS_PER_ROUND = 1_000_000;

  private CrashingWriter() {}

  /** Takes the address of the store and the number of the round. */
  public static void main(String... arguments) throws InterruptedException {
    Database database = Database.open(DatabaseConfig.of(arguments[0]));
    SqlJobStore store =
        JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, InstantSource.system());
    AtomicInteger numbers = new AtomicInteger(Integer.parseInt(arguments[1]) * JOBS_PER_ROUND);
    Thread last = Thread.currentThread();
    for (int i = 0; i < THREADS; i++) {
      last = Thread.ofPlatform().start(() -> write(store, numbers));
    }
    last.join();
  }

  private static void write(SqlJobStore store, AtomicInteger numbers) {
    Content result = JobSamples.content("done");
    while (true) {
      int number = numbers.incrementAndGet();
      Intakes.admit(store, StoredJobs.submitted(number), null, null).join();
      say(ADMITTED, number);
      for (JobEvent event : StoredJobs.success(number, result)) {
        var durable = store.append(event, event instanceof JobEvent.Concluded ? result : null);
        if (event instanceof JobEvent.Concluded) {
          durable.join();
        }
      }
      say(CONCLUDED, number);
    }
  }

  private static void say(String what, int number) {
    System.out.println(what + " " + JobSamples.job(number));
  }
}
