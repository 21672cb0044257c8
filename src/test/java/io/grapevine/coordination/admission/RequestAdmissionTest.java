package io.grapevine.coordination.admission;

import static io.grapevine.testing.CoordinationSamples.SELF;
import static io.grapevine.testing.CoordinationSamples.T0;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobJournal;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.journal.InMemoryJobJournal;
import io.grapevine.job.Comparison;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.Preferences;
import io.grapevine.job.Priority;
import io.grapevine.job.Requirement;
import io.grapevine.job.Requirements;
import io.grapevine.job.ShareFormat;
import io.grapevine.testing.Randomised;
import io.grapevine.testing.Settings;
import io.grapevine.work.http.BoundedHttpClient;
import io.grapevine.work.models.InferenceHandler;
import io.grapevine.work.runner.HandlerCatalog;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RequestAdmissionTest {
  private static final String ITEM =
      "{\"url\":\"/v1/chat/completions\",\"body\":{\"model\":\"%s\"}}\n";
  private static final Requirement TINY = new Requirement("model", Comparison.EQUALS, "tiny");
  private static final Requirement NEAR = new Requirement("region", Comparison.EQUALS, "eu");

  private final RequestAdmission admission;

  RequestAdmissionTest() throws NoSuchAlgorithmException {
    BoundedHttpClient client =
        new BoundedHttpClient(SSLContext.getDefault(), Duration.ofSeconds(1), 1);
    admission =
        new RequestAdmission(
            Settings.coordination(),
            new InMemoryJobJournal(1, 1),
            new HandlerCatalog(List.of(new InferenceHandler(client, List.of(), null, 1, 1))),
            () -> T0,
            SELF,
            new JobIds(SELF, () -> T0, Randomised.ofSeed(1)),
            new Accepting());
  }

  private Submission submit(String mediaType, String payload, Requirement... own) {
    return admission.admit(
        new JobRequest(
            InferenceHandler.TYPE,
            Content.of(mediaType, payload.getBytes(UTF_8)),
            null,
            Collections.emptySortedMap(),
            null,
            Delivery.AT_LEAST_ONCE,
            new Preferences(
                new Requirements(List.of(own), List.of()),
                null,
                Priority.NORMAL,
                null,
                false,
                Set.of()),
            "",
            null));
  }

  private static List<Requirement> hard(Submission answer) {
    assertThat(answer).isInstanceOf(Submission.Accepted.class);
    return ((Submission.Accepted) answer).job().spec().preferences().requirements().hard();
  }

  @Test
  void modelInPayloadIsRequiredOfTheWorker() {
    String item = ITEM.formatted("tiny");
    assertThat(hard(submit(Content.JSON, item))).containsExactly(TINY);
    assertThat(hard(submit(ShareFormat.ITEMS_MEDIA_TYPE, item + item))).containsExactly(TINY);
  }

  @Test
  void payloadWithoutAModelRequiresNothing() {
    for (String body : List.of("{}", "{\"model\":7}", "{\"x\":{\"model\":\"tiny\"}}")) {
      String item = "{\"url\":\"/api/chat\",\"model\":\"tiny\",\"body\":%s}".formatted(body);
      assertThat(hard(submit(Content.JSON, item))).isEmpty();
    }
  }

  @Test
  void requirementsOfTheClientStay() {
    String item = ITEM.formatted("large");
    assertThat(hard(submit(ShareFormat.ITEMS_MEDIA_TYPE, item, TINY))).containsExactly(TINY);
    assertThat(hard(submit(Content.JSON, ITEM.formatted("tiny"), NEAR)))
        .containsExactly(NEAR, TINY);
    Requirement[] all =
        IntStream.range(0, Requirements.COUNT_MAX).mapToObj(_ -> NEAR).toArray(Requirement[]::new);
    assertThat(hard(submit(Content.JSON, item, all))).containsExactly(all);
  }

  @Test
  void batchForSeveralModelsIsRefusedWithTheItem() {
    String items = ITEM.formatted("tiny") + ITEM.formatted("tiny") + ITEM.formatted("large");
    assertThat(submit(ShareFormat.ITEMS_MEDIA_TYPE, items))
        .isEqualTo(
            new Submission.InvalidPayload(
                List.of(
                    new PayloadError(
                        "/2",
                        "needs model large, unlike the first item; submit one batch for each"))));
    assertThat(hard(submit(ShareFormat.ITEMS_MEDIA_TYPE, items, TINY))).containsExactly(TINY);
  }

  private static final class Accepting implements RequestAdmission.Scheduling {
    @Override
    public Submission submit(
        JobEvent.Submitted entry, String client, JobJournal.@Nullable Key key) {
      return new Submission.Accepted(Job.submitted(entry));
    }

    @Override
    public void found(JobId job) {}
  }
}
