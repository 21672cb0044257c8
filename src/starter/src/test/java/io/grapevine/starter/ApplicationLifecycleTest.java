package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobHandler;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;

/** The peer as a guest of a {@link SpringApplication}. */
@Tag("slow")
class ApplicationLifecycleTest {
  static class Guest implements DisposableBean {
    final List<String> events = new CopyOnWriteArrayList<>();
    final CountDownLatch hasStarted = new CountDownLatch(1);

    @JobHandler("endless")
    void runUntilInterrupted() throws InterruptedException {
      events.add("started");
      hasStarted.countDown();
      try {
        new CountDownLatch(1).await();
      } finally {
        events.add("stopped");
      }
    }

    @Override
    public void destroy() {
      events.add("destroyed");
    }
  }

  record SubmittingRunner(JobClient jobs, Peer peer, Guest guest) implements ApplicationRunner {
    @Override
    public void run(ApplicationArguments arguments) {
      jobs.submit("endless", null);
      guest.events.add(peer.coordination().offDuty().orElse("on duty"));
    }
  }

  static class AwaitingRunner {
    @Bean
    ApplicationRunner runner(JobClient jobs) {
      return _ -> jobs.await(jobs.submit("echo", 1), PATIENCE);
    }
  }

  @Test
  void handlerStartsWhenTheApplicationIsReadyAndStopsBeforeItsBean() throws Exception {
    Guest guest;
    try (var context = run(Guest.class, SubmittingRunner.class)) {
      guest = context.getBean(Guest.class);
      assertThat(guest.hasStarted.await(1, TimeUnit.MINUTES)).isTrue();
    }

    assertThat(guest.events)
        .containsExactly("its application is starting", "started", "stopped", "destroyed");
  }

  @Test
  void runnerCanAwaitAJob() {
    try (var context = run(AwaitingRunner.class)) {
      assertThat(context.getBean(Peer.class).coordination().offDuty()).isEmpty();
    }
  }

  private static ConfigurableApplicationContext run(Class<?>... beans) {
    var application = new SpringApplication(beans);
    application.addPrimarySources(List.of(PeerAutoConfiguration.class));
    application.setWebApplicationType(WebApplicationType.NONE);
    return application.run("--grapevine.test=true", "--grapevine.jobs.drain-limit=100ms");
  }
}
