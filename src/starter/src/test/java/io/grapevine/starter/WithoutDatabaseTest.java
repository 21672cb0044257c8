package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application whose only transaction manager has no {@code DataSource}. */
@Tag("slow")
class WithoutDatabaseTest {
  private final TestApplications applications = new TestApplications();
  private final ConfigurableApplicationContext context =
      applications.start(List.of("grapevine.test=true"), BrokerManager.class);
  private final JobClient jobs = context.getBean(JobClient.class);
  private final BrokerManager manager = context.getBean(BrokerManager.class);
  private final TransactionTemplate transaction = new TransactionTemplate(manager);

  static class BrokerManager extends AbstractPlatformTransactionManager {
    @Override
    protected Object doGetTransaction() {
      return new Object();
    }

    @Override
    protected void doBegin(Object transaction, TransactionDefinition definition) {}

    @Override
    protected void doCommit(DefaultTransactionStatus status) {}

    @Override
    protected void doRollback(DefaultTransactionStatus status) {}
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void submissionIsRefusedUntilTheCommit() throws Exception {
    var id = new CompletableFuture<JobId>();
    transaction.executeWithoutResult(
        _ -> {
          assertThatIllegalStateException().isThrownBy(() -> jobs.submit("echo", 1));
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  id.complete(jobs.submit("echo", 2));
                }
              });
        });

    assertThat(jobs.await(id.resultNow(), PATIENCE).as(Integer.class)).isEqualTo(2);
  }

  @Test
  void submissionIsRefusedAlsoIfTheManagerDoesNotSynchronize() throws Exception {
    manager.setTransactionSynchronization(AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER);

    assertThatIllegalStateException()
        .isThrownBy(() -> transaction.execute(_ -> jobs.submit("echo", 1)))
        .withMessageContaining("not one of the primary DataSource");
    transaction.executeWithoutResult(_ -> {});

    assertThat(jobs.await(jobs.submit("echo", 2), PATIENCE).as(Integer.class)).isEqualTo(2);
  }
}
