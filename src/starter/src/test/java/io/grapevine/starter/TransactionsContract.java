package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobStatus;
import io.grapevine.client.ScheduleInfo;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.job.WorkType;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.starter.handlers.ClientViews;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * What transactions promise, both with direct insertion and with the outbox. The tests share one
 * application.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class TransactionsContract {
  final TestApplications applications = new TestApplications();
  ConfigurableApplicationContext context;
  JobClient jobs;
  String url;
  TransactionTemplate transaction;

  record Booked(String name, CompletableFuture<JobId> job) {}

  static class Letters {
    final List<String> written = new CopyOnWriteArrayList<>();
    private final JobClient jobs;

    Letters(JobClient jobs) {
      this.jobs = jobs;
    }

    @JobHandler("letter")
    String write(String name) {
      written.add(name);
      return "Dear " + name;
    }

    @JobHandler("enclose")
    List<Path> enclose(List<Path> files) {
      return files;
    }

    @TransactionalEventListener
    void afterCommit(Booked booked) {
      booked.job().complete(jobs.submit("letter", booked.name()));
    }
  }

  abstract String freshUrl();

  abstract boolean isStoreInDatabase();

  /** Waits until the store has taken over all committed jobs with their keys. */
  abstract void awaitArrivals();

  List<String> settings(Path data) {
    return TestApplications.instance(data, url);
  }

  @BeforeAll
  void start(@TempDir Path data) {
    url = freshUrl();
    context = applications.start(settings(data), WithDatabase.class, Letters.class);
    jobs = context.getBean(JobClient.class);
    transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  @AfterAll
  void stop() {
    applications.close();
  }

  @Test
  void jobIsStoredAtTheCommitAndNotBefore() throws Exception {
    JobId id =
        transaction.execute(
            _ -> {
              JobId submitted = jobs.submit("letter", "Ada");
              assertThat(jobs.find(submitted)).isEmpty();
              assertThatIllegalStateException()
                  .isThrownBy(() -> jobs.await(submitted, PATIENCE))
                  .withMessageContaining("until this transaction has ended");
              assertThatIllegalStateException().isThrownBy(() -> jobs.cancel(submitted));
              return submitted;
            });

    assertThat(jobs.find(id)).isPresent();
    assertThat(letter(id)).isEqualTo("Dear Ada");
    assertThat(context.getBean(Persistence.class).isShared()).isEqualTo(isStoreInDatabase());
    awaitArrivals();
  }

  @Test
  void filesMayBeDeletedBeforeTheCommit(@TempDir Path folder) throws Exception {
    String text = "x".repeat(300_000);
    Path small = Files.writeString(folder.resolve("small.txt"), "small");
    Path large = Files.writeString(folder.resolve("large.txt"), text);
    Supplier<JobId> submit = () -> jobs.submit("enclose", List.of(small, large, large));
    assertNoJob(rolledBack(transaction, submit));

    List<JobId> ids =
        transaction.execute(
            _ -> {
              List<JobId> submitted = List.of(submit.get(), jobs.submit("enclose", List.of(large)));
              assertThat(small.toFile().delete() && large.toFile().delete()).isTrue();
              return submitted;
            });

    assertThat(jobs.await(ids.getFirst(), PATIENCE).as(Path[].class))
        .extracting(Files::readString)
        .containsExactly("small", text, text);
    assertThat(jobs.await(ids.getLast(), PATIENCE).as(Path[].class)[0])
        .hasFileName("large.txt")
        .hasContent(text);
  }

  @Test
  void cancelAndResubmitTakeEffectOnlyAtTheCommit() {
    JobId old = reminder().submit();
    Supplier<JobId> move =
        () -> {
          assertThat(jobs.cancel(old)).isTrue();
          assertThat(status(old)).isEqualTo(JobStatus.SCHEDULED);
          return reminder().submit();
        };
    assertNoJob(rolledBack(transaction, move));
    assertThat(status(old)).isEqualTo(JobStatus.SCHEDULED);

    JobId moved = transaction.execute(_ -> move.get());

    assertThat(status(old)).isEqualTo(JobStatus.CANCELLED);
    assertThat(status(moved)).isEqualTo(JobStatus.SCHEDULED);
    assertThat(transaction.<Boolean>execute(_ -> jobs.cancel(old))).isFalse();
  }

  @Test
  void rollbackToASavepointDropsOnlyTheLaterCancellation() {
    TransactionTemplate nested = with(TransactionDefinition.PROPAGATION_NESTED);
    List<JobId> ids = List.of(reminder().submit(), reminder().submit(), reminder().submit());

    transaction.executeWithoutResult(
        _ -> {
          rolledBack(nested, () -> jobs.cancel(ids.get(0)));
          rolledBack(nested, () -> reminder().uniqueKey("undone").submit());
          jobs.cancel(ids.get(1));
          rolledBack(nested, () -> jobs.cancel(ids.get(2)));
        });

    assertThat(ids)
        .extracting(this::status)
        .containsExactly(JobStatus.SCHEDULED, JobStatus.CANCELLED, JobStatus.SCHEDULED);
  }

  @Test
  void cancellationWithAUniqueKeySubmissionOrByFilterIsRefusedInATransaction() {
    JobBuilder unique = reminder().uniqueKey("moved").label("moved", "yes");
    JobId old = unique.submit();
    Runnable cancel = () -> jobs.cancel(old);
    Runnable submit = unique::submit;
    Runnable cancelAll = jobs.select().label("moved", "yes")::cancel;

    for (var calls :
        List.of(List.of(cancel, submit), List.of(submit, cancel), List.of(cancelAll))) {
      assertThatIllegalStateException()
          .isThrownBy(() -> transaction.executeWithoutResult(_ -> calls.forEach(Runnable::run)))
          .withMessageContaining("after the commit");
    }

    assertThat(status(old)).isEqualTo(JobStatus.SCHEDULED);
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        TransactionDefinition.PROPAGATION_REQUIRES_NEW,
        TransactionDefinition.PROPAGATION_NOT_SUPPORTED
      })
  void uniqueKeyIsRefusedWhileASuspendedTransactionHasACancellation(int propagation) {
    JobBuilder unique = reminder().uniqueKey("suspended " + propagation);
    JobId old = unique.submit();
    TransactionTemplate inner = with(propagation);

    transaction.executeWithoutResult(
        _ -> {
          jobs.cancel(old);
          assertThatIllegalStateException()
              .isThrownBy(() -> inner.execute(_ -> unique.submit()))
              .withMessageContaining("after the commit");
          assertThatIllegalStateException()
              .isThrownBy(() -> inner.execute(_ -> jobs.submitAll(List.of(unique))));
        });

    assertThat(unique.submit()).isNotEqualTo(old);
  }

  @Test
  void changesToSchedulesTakeEffectInTheirOrderAfterTheCommit() {
    yearly("former");
    Supplier<Boolean> changes =
        () -> {
          jobs.deleteSchedule("former");
          yearly("brief");
          jobs.deleteSchedule("brief");
          jobs.deleteSchedule("paused");
          yearly("paused");
          jobs.setSchedulePaused("paused", true);
          return true;
        };
    rolledBack(transaction, changes);
    assertThat(jobs.schedules()).extracting(ScheduleInfo::name).containsExactly("former");

    transaction.execute(_ -> changes.get());

    assertThat(jobs.schedules())
        .extracting(ScheduleInfo::name, it -> it.nextRunAt().isEmpty())
        .containsExactly(tuple("paused", true));
    jobs.deleteSchedule("paused");
  }

  @Test
  void changesToSchedulesAreValidatedAtTheCall() {
    transaction.executeWithoutResult(
        _ -> {
          assertThatExceptionOfType(JobRejectedException.class)
              .isThrownBy(() -> reminder().schedule("delayed", "0 0 1 1 *", ZoneOffset.UTC));
          assertThatExceptionOfType(NoSuchElementException.class)
              .isThrownBy(() -> jobs.setSchedulePaused("unknown", true));
          yearly("deleted");
          jobs.deleteSchedule("deleted");
          assertThatExceptionOfType(NoSuchElementException.class)
              .isThrownBy(() -> jobs.setSchedulePaused("deleted", true));
        });
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void changeThatFailsAfterTheCommitIsLoggedAndStopsNoOther(CapturedOutput output) {
    TransactionTemplate inner = with(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    JobId old = reminder().submit();
    yearly("gone");

    transaction.executeWithoutResult(
        _ -> {
          jobs.setSchedulePaused("gone", true);
          jobs.cancel(old);
          inner.executeWithoutResult(_ -> jobs.deleteSchedule("gone"));
        });

    assertThat(output).containsPattern("ERROR.*Failed to pause or resume the schedule gone");
    assertThat(status(old)).isEqualTo(JobStatus.CANCELLED);
  }

  private JobBuilder reminder() {
    return jobs.job("letter", "reminder").delay(Duration.ofDays(1));
  }

  private void yearly(String name) {
    jobs.job("letter", name).schedule(name, "0 0 29 2 *", ZoneOffset.UTC);
  }

  private JobStatus status(JobId id) {
    return jobs.find(id).orElseThrow().status();
  }

  @Test
  void rollbackLeavesNoJob() {
    assertNoJob(rolledBack(transaction, () -> jobs.submit("letter", "rolled back")));
  }

  @Test
  void rollbackToASavepointDropsOnlyTheLaterJob() throws Exception {
    TransactionTemplate nested = with(TransactionDefinition.PROPAGATION_NESTED);
    List<JobId> ids =
        transaction.execute(
            _ ->
                List.of(
                    jobs.submit("letter", "kept"),
                    rolledBack(nested, () -> jobs.submit("letter", "dropped"))));

    assertThat(letter(ids.getFirst())).isEqualTo("Dear kept");
    assertNoJob(ids.getLast());
  }

  @Test
  void jobOfANewTransactionOutlivesTheRollbackOfTheOuterOne() throws Exception {
    TransactionTemplate inner = with(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    List<JobId> ids =
        rolledBack(
            transaction,
            () ->
                List.of(
                    jobs.submit("letter", "outer"),
                    inner.execute(_ -> jobs.submit("letter", "inner"))));

    assertNoJob(ids.getFirst());
    assertThat(letter(ids.getLast())).isEqualTo("Dear inner");
  }

  @Test
  void callbacksAfterTheCommitCanSubmit() throws Exception {
    var ofListener = new CompletableFuture<JobId>();
    var ofCallback = new CompletableFuture<JobId>();
    transaction.executeWithoutResult(
        _ -> {
          context.publishEvent(new Booked("listener", ofListener));
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  ofCallback.complete(jobs.submit("letter", "callback"));
                }
              });
        });

    assertThat(letter(ofListener.resultNow())).isEqualTo("Dear listener");
    assertThat(letter(ofCallback.resultNow())).isEqualTo("Dear callback");
  }

  @Test
  void idempotencyKeyGivesOneJobWithinAndAcrossTransactions() {
    Supplier<JobId> submit = () -> jobs.job("letter", "once").idempotencyKey("key").submit();
    JobId abandoned = rolledBack(transaction, submit);
    List<JobId> ids = transaction.execute(_ -> List.of(submit.get(), submit.get()));
    JobId whileArriving = transaction.execute(_ -> submit.get());
    awaitArrivals();
    JobId fromStore = transaction.execute(_ -> submit.get());

    assertThat(ids).containsOnly(fromStore).containsOnly(whileArriving).doesNotContain(abandoned);
    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(
            () -> transaction.execute(_ -> jobs.job("letter", "x").idempotencyKey("key").submit()))
        .matches(rejected -> rejected.reason() == JobRejectedException.Reason.KEY_CONFLICT);
  }

  @Test
  void selectionFindsAJobRightAfterItsCommit() {
    for (int round = 0; round < 20; round++) {
      String name = "r" + round;
      JobBuilder late = jobs.job("letter", "late").delay(Duration.ofHours(1)).label("round", name);
      transaction.executeWithoutResult(_ -> late.submit());

      assertThat(jobs.select().label("round", name).cancel()).isOne();
    }
  }

  @Test
  void jobCanFollowOthersOfItsTransaction() throws Exception {
    JobId last =
        transaction.execute(
            _ -> {
              JobId first = jobs.submit("letter", "first");
              JobId second = jobs.job("letter", "second").after(first).submit();
              return jobs.job("letter", "third").after(second).submit();
            });

    assertThat(letter(last)).isEqualTo("Dear third");
    assertThat(context.getBean(Letters.class).written)
        .containsSubsequence("first", "second", "third");
  }

  @Test
  void keyOfAJobThatWasRolledBackToASavepointCanBeUsedAgain() throws Exception {
    TransactionTemplate nested = with(TransactionDefinition.PROPAGATION_NESTED);
    Supplier<JobId> submit = () -> jobs.job("letter", "again").idempotencyKey("again").submit();
    JobId id =
        transaction.execute(
            _ -> {
              rolledBack(nested, submit);
              return submit.get();
            });

    assertThat(letter(id)).isEqualTo("Dear again");
    assertThat(context.getBean(Letters.class).written).containsOnlyOnce("again");
  }

  @Test
  void concurrencyKeyKeepsTheOrderOfSuccessiveTransactions() throws Exception {
    List<String> names = IntStream.range(0, 12).mapToObj(n -> "in turn " + n).toList();
    List<JobId> ids = new ArrayList<>();
    for (String name : names) {
      var job = jobs.job("letter", name).concurrencyKey("turns");
      // A job with an idempotency key takes a longer way into the queue.
      var keyed = ids.size() % 3 == 0 ? job.idempotencyKey(name) : job;
      ids.add(transaction.execute(_ -> keyed.submit()));
    }

    for (JobId id : ids) {
      letter(id);
    }
    assertThat(context.getBean(Letters.class).written).filteredOn(names::contains).isEqualTo(names);
  }

  @Test
  void payloadOfAMegabyteJoinsTheTransaction() throws Exception {
    String large = "0123456789".repeat(100_000);

    JobId id = transaction.execute(_ -> jobs.submit("echo", large));

    assertThat(large.equals(jobs.await(id, PATIENCE).as(String.class))).isTrue();
  }

  @Test
  void batchJoinsTheTransaction() throws Exception {
    JobId batch = transaction.execute(_ -> jobs.batch("letter", List.of("a", "b")).submit());

    jobs.await(batch, PATIENCE);

    assertThat(jobs.items(batch))
        .extracting(item -> item.as(String.class))
        .containsExactly("Dear a", "Dear b");
  }

  @Test
  void wrongOptionAndReadOnlyTransactionAreRefusedAtOnce() {
    TransactionTemplate readOnly = with(TransactionDefinition.PROPAGATION_REQUIRED);
    readOnly.setReadOnly(true);

    assertThatExceptionOfType(JobRejectedException.class)
        .isThrownBy(
            () ->
                transaction.execute(
                    _ -> jobs.job("letter", "Ada").timeout(Duration.ofDays(9_999)).submit()));
    assertThatIllegalStateException()
        .isThrownBy(() -> readOnly.execute(_ -> jobs.submit("letter", "Ada")))
        .withMessageContaining("read-only");
  }

  @ParameterizedTest
  @ValueSource(strings = {"after", "afterAny", "pipe"})
  void predecessorWithAUniqueKeyIsRefusedInItsOwnTransaction(String link) {
    Function<JobId, JobBuilder> successor =
        id ->
            switch (link) {
              case "after" -> reminder().after(id);
              case "afterAny" -> reminder().afterAny(id);
              default -> jobs.pipe(id, "letter");
            };

    JobId unique =
        transaction.execute(
            _ -> {
              JobId id = reminder().uniqueKey("precedes " + link).submit();
              assertThatIllegalStateException()
                  .isThrownBy(successor.apply(id)::submit)
                  .withMessageContaining("has a uniqueKey");
              return id;
            });

    assertThat(jobs.find(transaction.execute(_ -> successor.apply(unique).submit()))).isPresent();
  }

  @Test
  void transactionOfAnotherDatabaseIsRefused() {
    JobId old = reminder().submit();
    Runnable refusals =
        () -> {
          assertCannotJoin(() -> jobs.submit("letter", "foreign"));
          // This binds a connection of the primary DataSource, which the manager does not commit.
          context.getBean(JdbcClient.class).sql("SELECT 1").query().singleValue();
          assertCannotJoin(() -> jobs.submit("letter", "foreign"));
          assertCannotJoin(() -> jobs.submitAll(List.of(reminder())));
          assertCannotJoin(() -> jobs.cancel(old));
          assertCannotJoin(() -> yearly("foreign"));
        };

    ofAnotherDatabase().executeWithoutResult(_ -> refusals.run());
    ofAnotherDatabase()
        .executeWithoutResult(
            _ -> {
              context.getBean(JdbcClient.class).sql("SELECT 1").query().singleValue();
              refusals.run();
            });
    transaction.executeWithoutResult(
        _ -> ofAnotherDatabase().executeWithoutResult(_ -> refusals.run()));
  }

  @Test
  void transactionOfThePrimaryDatabaseIsJoinedAroundAndWithinAnotherOne() throws Exception {
    Supplier<JobId> submit = () -> jobs.submit("letter", "joined");

    assertNoJob(ofAnotherDatabase().execute(_ -> rolledBack(transaction, submit)));
    assertNoJob(
        rolledBack(
            transaction,
            () -> {
              ofAnotherDatabase().executeWithoutResult(_ -> {});
              return submit.get();
            }));
    assertThat(letter(ofAnotherDatabase().execute(_ -> transaction.execute(_ -> submit.get()))))
        .isEqualTo("Dear joined");
  }

  @Test
  void callbacksAfterTheCommitOfAnotherDatabaseCanSubmit() throws Exception {
    var ofListener = new CompletableFuture<JobId>();
    var ofCallback = new CompletableFuture<JobId>();
    var callback =
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            ofCallback.complete(jobs.submit("letter", "other callback"));
            assertCannotJoin(
                () -> {
                  TransactionTemplate next = ofAnotherDatabase();
                  next.execute(_ -> jobs.submit("letter", "foreign"));
                });
          }
        };

    ofAnotherDatabase()
        .executeWithoutResult(
            _ -> {
              context.publishEvent(new Booked("other listener", ofListener));
              TransactionSynchronizationManager.registerSynchronization(callback);
            });

    assertThat(letter(ofListener.resultNow())).isEqualTo("Dear other listener");
    assertThat(letter(ofCallback.resultNow())).isEqualTo("Dear other callback");
  }

  private static TransactionTemplate ofAnotherDatabase() {
    var database = new DriverManagerDataSource(TestApplications.freshH2Url());
    return new TransactionTemplate(new DataSourceTransactionManager(database));
  }

  private static void assertCannotJoin(Runnable call) {
    assertThatIllegalStateException()
        .isThrownBy(call::run)
        .withMessageContaining("not one of the primary DataSource");
  }

  @Test
  void jobOutsideATransactionFollowsTheCommittedJobWithItsConcurrencyKey() throws Exception {
    List<String> names = IntStream.range(0, 12).mapToObj(n -> "mixed " + n).toList();
    List<JobId> ids = new ArrayList<>();
    for (String name : names) {
      JobBuilder job = jobs.job("letter", name).concurrencyKey("mixed");
      ids.add(
          switch (ids.size() % 4) {
            case 1 -> job.submit();
            case 3 -> jobs.submitAll(List.of(job)).getFirst();
            default -> transaction.execute(_ -> job.submit());
          });
    }

    for (JobId id : ids) {
      letter(id);
    }
    assertThat(context.getBean(Letters.class).written).filteredOn(names::contains).isEqualTo(names);
  }

  @Test
  void uniqueKeyIsResolvedAfterTheCommit() throws Exception {
    Supplier<JobId> submit =
        () -> jobs.job("letter", "unique").uniqueKey("u").delay(Duration.ofHours(1)).submit();
    assertNoJob(rolledBack(transaction, submit));
    JobId first = transaction.execute(_ -> submit.get());
    awaitArrivals();
    JobId duplicate = transaction.execute(_ -> submit.get());

    assertThat(duplicate).isNotEqualTo(first);
    awaitArrivals();
    assertThat(
            context
                .getBean(Peer.class)
                .coordination()
                .await(ClientViews.internal(duplicate), PATIENCE))
        .map(job -> ClientViews.status(job.status()))
        .contains(JobStatus.CANCELLED);
    assertThat(submit.get()).isEqualTo(first);
    JobId next =
        transaction.execute(_ -> jobs.job("letter", "anyhow").afterAny(duplicate).submit());
    assertThat(letter(next)).isEqualTo("Dear anyhow");
  }

  @Test
  void changeIsNotMissedIfTheJobWithItsUniqueKeyStartsBeforeTheCommit() throws Exception {
    Queues queues = context.getBean(Queues.class);
    WorkType type = new WorkType("letter");
    queues.setPaused(type, true);
    jobs.job("letter", "before the change").uniqueKey("change").submit();
    JobId late =
        transaction.execute(
            _ -> {
              JobId id = jobs.job("letter", "after the change").uniqueKey("change").submit();
              CompletableFuture.runAsync(() -> queues.setPaused(type, false)).join();
              await()
                  .atMost(PATIENCE)
                  .until(
                      () -> context.getBean(Letters.class).written.contains("before the change"));
              return id;
            });
    assertThat(letter(late)).isEqualTo("Dear after the change");
  }

  @Test
  void cancellationAfterACommitThatWentUnnoticedTakesEffect() {
    JobId old = reminder().submit();
    var callback =
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            jobs.cancel(old);
          }
        };

    new TransactionTemplate(new DataSourceTransactionManager(context.getBean(DataSource.class)))
        .executeWithoutResult(
            _ -> TransactionSynchronizationManager.registerSynchronization(callback));

    assertThat(status(old)).isEqualTo(JobStatus.CANCELLED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void jobOfEachPhaseOfACommitRuns(boolean isManagerABean) throws Exception {
    List<JobId> ids = new ArrayList<>();
    var phases =
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            ids.add(jobs.submit("letter", "phase"));
          }

          @Override
          public void beforeCompletion() {
            ids.add(jobs.submit("letter", "phase"));
          }
        };
    var latePhases =
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            ids.add(jobs.submit("letter", "phase"));
          }

          @Override
          public void afterCompletion(int status) {
            ids.add(jobs.submit("letter", "phase"));
          }
        };
    var template =
        isManagerABean
            ? transaction
            : new TransactionTemplate(
                new DataSourceTransactionManager(context.getBean(DataSource.class)));

    for (var callbacks :
        List.of(List.of(phases), List.of(latePhases), List.of(phases, latePhases))) {
      template.executeWithoutResult(
          _ -> callbacks.forEach(TransactionSynchronizationManager::registerSynchronization));
    }

    assertThat(ids).hasSize(8);
    for (JobId id : ids) {
      assertThat(letter(id)).isEqualTo("Dear phase");
    }
  }

  @Test
  void jobAfterTheCommitOfAReadOnlyTransactionRunsAlsoFromTheFirstCallback() throws Exception {
    var id = new CompletableFuture<JobId>();
    TransactionTemplate readOnly = with(TransactionDefinition.PROPAGATION_REQUIRED);
    readOnly.setReadOnly(true);
    var first =
        new TransactionSynchronization() {
          @Override
          public int getOrder() {
            return HIGHEST_PRECEDENCE;
          }

          @Override
          public void afterCommit() {
            id.complete(jobs.submit("letter", "reader"));
          }
        };

    readOnly.executeWithoutResult(
        _ -> TransactionSynchronizationManager.registerSynchronization(first));

    assertThat(letter(id.resultNow())).isEqualTo("Dear reader");
  }

  String letter(JobId id) throws Exception {
    return jobs.await(id, PATIENCE).as(String.class);
  }

  void assertNoJob(JobId id) {
    assertThatExceptionOfType(NoSuchElementException.class)
        .isThrownBy(() -> jobs.await(id, PATIENCE));
  }

  TransactionTemplate with(int propagation) {
    var template = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
    template.setPropagationBehavior(propagation);
    return template;
  }

  static <T> T rolledBack(TransactionTemplate template, Supplier<T> work) {
    return template.execute(
        status -> {
          T result = work.get();
          status.setRollbackOnly();
          return result;
        });
  }
}
