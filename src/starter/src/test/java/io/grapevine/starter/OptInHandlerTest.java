package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobRejectedException;
import io.grapevine.job.WorkType;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationContext;

/**
 * A peer with a handler that is not {@linkplain WorkHandler#isOfferedByDefault offered by default}.
 */
@Tag("slow")
class OptInHandlerTest {
  private static final String TEST_MODE = "grapevine.test=true";

  private final TestApplications applications = new TestApplications();

  static class BuiltIn implements WorkHandler {
    @Override
    public WorkType type() {
      return new WorkType("print");
    }

    @Override
    public String payloadSchema() {
      return "{\"type\":\"string\"}";
    }

    @Override
    public boolean isOfferedByDefault() {
      return false;
    }

    @Override
    public WorkResult run(WorkContext job) {
      return WorkResult.json("built in");
    }
  }

  static class Own {
    @JobHandler("print")
    String print(int pages) {
      return pages + " pages";
    }
  }

  @AfterEach
  void stop() {
    applications.close();
  }

  @Test
  void typeIsNotOfferedButItsSchemaIsChecked() {
    var context = applications.start(List.of(TEST_MODE), BuiltIn.class);
    Peer peer = context.getBean(Peer.class);

    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(peer.coordination().workers())
                    .flatMap(worker -> worker.announcement().workTypes())
                    .containsExactly(new WorkType("echo")));
    assertThatThrownBy(() -> context.getBean(JobClient.class).submit("print", 7))
        .isInstanceOf(JobRejectedException.class)
        .hasMessageContaining("string");
  }

  @Test
  void typeIsOfferedIfTheWorkerNamesIt() throws Exception {
    var context =
        applications.start(List.of(TEST_MODE, "grapevine.worker.work-types=print"), BuiltIn.class);

    assertThat(print(context, "a letter")).isEqualTo("built in");
  }

  @Test
  void handlerOfTheApplicationReplacesItWithItsSchema() throws Exception {
    var context = applications.start(List.of(TEST_MODE), BuiltIn.class, Own.class);

    assertThat(print(context, 7)).isEqualTo("7 pages");
  }

  private static String print(ApplicationContext context, Object payload) throws Exception {
    JobClient jobs = context.getBean(JobClient.class);
    return jobs.await(jobs.submit("print", payload), PATIENCE).as(String.class);
  }
}
