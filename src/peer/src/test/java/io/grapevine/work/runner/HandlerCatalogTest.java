package io.grapevine.work.runner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.Content;
import io.grapevine.job.WorkType;
import io.grapevine.work.Runs;
import io.grapevine.work.WorkContext;
import io.grapevine.work.WorkHandler;
import io.grapevine.work.WorkResult;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HandlerCatalogTest {
  private static final String SCHEMA =
      """
      {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "required": ["url"],
        "additionalProperties": false,
        "properties": {
          "url": {"type": "string", "maxLength": 10},
          "tags": {"type": "array", "items": {"type": "string"}}
        }
      }
      """;

  private final HandlerCatalog catalog = catalogOf(SCHEMA, "{\"url\": \"a\"}");

  private static HandlerCatalog catalogOf(String schema, String example) {
    return new HandlerCatalog(List.of(TestHandler.withSchema(schema, example)));
  }

  private List<PayloadError> check(String payload) {
    return catalog.check(TestHandler.TYPE, Runs.json(payload));
  }

  @Test
  void validPayloadHasNoErrors() {
    assertThat(check("{\"url\": \"b\", \"tags\": [\"c\"]}")).isEmpty();
  }

  @Test
  void everyInvalidFieldIsNamed() {
    List<PayloadError> errors =
        check("{\"url\": \"far too long for this\", \"tags\": [\"x\", 7], \"uri\": 1}");
    assertThat(errors)
        .extracting(PayloadError::pointer)
        .containsExactlyInAnyOrder("/url", "/tags/1", "/uri");
    assertThat(errors).extracting(PayloadError::detail).anyMatch(detail -> detail.contains("uri"));
  }

  @Test
  void missingFieldIsNamed() {
    assertThat(check("{}"))
        .singleElement()
        .satisfies(error -> assertThat(error.detail()).contains("url").doesNotContain("\n"));
  }

  @Test
  void pointersAreEscaped() {
    HandlerCatalog strings = catalogOf("{\"additionalProperties\": {\"type\": \"string\"}}", "{}");
    assertThat(strings.check(TestHandler.TYPE, Runs.json("{\"a/b~c\": 1}")))
        .extracting(PayloadError::pointer)
        .containsExactly("/a~1b~0c");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", " ", "{", "nul", "{\"url\":\"a\"} x", "\u0000", "'a'", "{\"url\": 01}"})
  void malformedJsonHasOneError(String payload) {
    assertThat(check(payload)).singleElement().extracting(PayloadError::pointer).isEqualTo("");
  }

  @Test
  void deeplyNestedPayloadHasOneError() {
    assertThat(check("[".repeat(100_000))).hasSize(1);
    assertThat(check("[".repeat(400) + "]".repeat(400))).hasSize(1);
  }

  @Test
  void numberOutOfRangeHasOneError() {
    HandlerCatalog numbers = catalogOf("{\"type\": \"integer\", \"minimum\": 1}", "1");
    assertThat(numbers.check(TestHandler.TYPE, Runs.json("1e99")))
        .containsExactly(new PayloadError("", "has a number that is out of range: 1.0E99"));
  }

  @Test
  void invalidUtf8HasOneError() {
    Content payload = Content.of(Content.JSON, new byte[] {'"', (byte) 0xC3, (byte) 0x28, '"'});
    assertThat(catalog.check(TestHandler.TYPE, payload)).hasSize(1);
  }

  @Test
  void otherMediaTypeHasOneError() {
    Content payload = Content.of("text/plain", "{\"url\":\"a\"}".getBytes(StandardCharsets.UTF_8));
    assertThat(catalog.check(TestHandler.TYPE, payload))
        .containsExactly(new PayloadError("", "must be JSON, not text/plain"));
  }

  @Test
  void largePayloadIsCheckedOnAPlatformThread() {
    assertThat(check("{\"url\": \"" + "a".repeat(HandlerCatalog.LARGE_PAYLOAD) + "\"}")).hasSize(1);
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .contains("grapevine-check");
  }

  @Test
  @Timeout(30)
  void errorsAreLimited() {
    String tags = "7,".repeat(100_000) + "7";
    assertThat(check("{\"url\": \"a\", \"tags\": [" + tags + "]}")).hasSize(JsonSchema.MAX_ERRORS);
    String few = "7,".repeat(JsonSchema.MAX_ERRORS - 1) + "7";
    assertThat(check("{\"url\": \"a\", \"tags\": [" + few + "]}")).hasSize(JsonSchema.MAX_ERRORS);
  }

  @Test
  @Timeout(30)
  void expensiveValidationIsStopped() {
    String tags = "\"\",".repeat(1_000_000) + "\"\"";
    assertThat(check("{\"url\": \"a\", \"tags\": [" + tags + "]}"))
        .containsExactly(new PayloadError("", "is too large or too deeply nested to be checked"));
  }

  @Test
  void unknownTypeIsNotChecked() {
    assertThat(catalog.check(new WorkType("other"), Runs.json("nonsense"))).isEmpty();
  }

  @Test
  void typesAreListedByName() {
    HandlerCatalog both =
        new HandlerCatalog(
            List.of(
                new TestHandler(new WorkType("zebra"), "{}", "1", 3, job -> WorkResult.json(1)),
                new TestHandler(new WorkType("ant"), "true", "2", 5, job -> WorkResult.json(2))));
    assertThat(both.all())
        .containsExactly(
            new WorkTypeDescription(
                new WorkType("ant"), "Does what a test wants.", "true", "{}", "2"),
            new WorkTypeDescription(
                new WorkType("zebra"), "Does what a test wants.", "{}", "{}", "1"));
    assertThat(both.concurrency())
        .containsEntry(new WorkType("ant"), 5)
        .containsEntry(new WorkType("zebra"), 3);
  }

  @Test
  void duplicateTypeIsRefused() {
    TestHandler one = TestHandler.withSchema("{}", "{}");
    assertThatThrownBy(() -> new HandlerCatalog(List.of(one, one)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("two handlers are registered for the work type test");
  }

  @Test
  void handlerThatIsNotOfferedByDefaultIsReplacedInEitherOrder() {
    record OptIn(WorkType type, boolean isOfferedByDefault) implements WorkHandler {
      @Override
      public WorkResult run(WorkContext job) {
        return WorkResult.json(1);
      }
    }
    WorkHandler builtIn = new OptIn(TestHandler.TYPE, false);
    WorkHandler own = TestHandler.withSchema("{}", "{}");

    assertThat(new HandlerCatalog(List.of(builtIn, own)).handler(TestHandler.TYPE)).contains(own);
    assertThat(new HandlerCatalog(List.of(own, builtIn)).handler(TestHandler.TYPE)).contains(own);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{", "[]", "7", "{\"type\": 7}", "{\"pattern\": \"(\"}"})
  void invalidSchemaIsRefused(String schema) {
    assertThatThrownBy(() -> catalogOf(schema, "{}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("the payload schema of the work type test is unusable");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "http://127.0.0.1:1/schema.json",
        "file:///etc/hostname",
        "classpath:draft/2020-12/schema",
        "#/$defs/missing"
      })
  void schemaReferenceToAnotherDocumentIsRefused(String reference) {
    assertThatThrownBy(() -> catalogOf("{\"$ref\": \"" + reference + "\"}", "{}"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void invalidExampleIsRefused() {
    assertThatThrownBy(() -> catalogOf(SCHEMA, "{\"url\": 7}"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(
            "the example of the work type test does not satisfy its schema: /url");
  }

  @Test
  void negativeConcurrencyIsRefused() {
    TestHandler idle = new TestHandler(TestHandler.TYPE, "{}", "{}", -1, job -> WorkResult.json(1));
    assertThatThrownBy(() -> new HandlerCatalog(List.of(idle)))
        .hasMessageContaining("negative concurrency");
  }

  @Test
  void handlerNeedsOnlyItsTypeAndRun() {
    record Minimal(WorkType type) implements WorkHandler {
      @Override
      public WorkResult run(WorkContext job) {
        return WorkResult.json(1);
      }
    }

    assertThat(new HandlerCatalog(List.of(new Minimal(TestHandler.TYPE))).all())
        .containsExactly(new WorkTypeDescription(TestHandler.TYPE, "", "{}", "{}", null));
  }

  @Test
  void handlerWithASchemaNeedsNoExample() {
    record Texts(WorkType type, String payloadSchema) implements WorkHandler {
      @Override
      public WorkResult run(WorkContext job) {
        return WorkResult.json(1);
      }
    }
    WorkHandler handler = new Texts(TestHandler.TYPE, "{\"type\":\"string\"}");

    assertThat(new HandlerCatalog(List.of(handler)).all().getFirst().example()).isNull();
  }
}
