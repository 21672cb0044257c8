package io.grapevine.starter.handlers;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.JobOptions;
import io.grapevine.job.JobOptionsBuilder;
import io.grapevine.job.WorkType;
import io.grapevine.starter.settings.JobProperties;
import io.grapevine.work.DeclaredOptions;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class OptionWarningsTest {
  private static final JobProperties LIMITS =
      new Binder(new MapConfigurationPropertySource()).bindOrCreate("jobs", JobProperties.class);

  private record Declaring(WorkType type, DeclaredOptions options) implements WorkHandler {
    @Override
    public WorkResult run(WorkContext job) {
      return new WorkResult(job.payload());
    }
  }

  @Test
  void requesterNamesWhatItCutsOrDoesNotApply(CapturedOutput output) {
    OptionWarnings.log(handler(JobOptions.builder().maxAttempts(26), "priority"), true, LIMITS);

    assertThat(output)
        .contains(
            "stamp declares options above the limits of 25 attempts", "stamp declares priority");
  }

  @Test
  void peerIsSilentIfNothingIsIgnored(CapturedOutput output) {
    OptionWarnings.log(handler(JobOptions.builder().maxAttempts(25)), true, LIMITS);
    OptionWarnings.log(handler(JobOptions.builder().maxAttempts(1)), false, LIMITS);

    assertThat(output).doesNotContain("stamp");
  }

  private static WorkHandler handler(JobOptionsBuilder defaults, String... others) {
    return new Declaring(
        new WorkType("stamp"), new DeclaredOptions(defaults.build(), List.of(others)));
  }
}
