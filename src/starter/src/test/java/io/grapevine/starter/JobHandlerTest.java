package io.grapevine.starter;

import static io.grapevine.starter.TestApplications.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.grapevine.client.BatchItemResult;
import io.grapevine.client.FanOut;
import io.grapevine.client.JobBuilder;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobContext;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobHandler;
import io.grapevine.client.JobId;
import io.grapevine.client.JobResult;
import io.grapevine.client.JobStatus;
import io.grapevine.client.TestJobs;
import io.grapevine.client.WorkException;
import io.grapevine.coordination.peer.Schedules;
import io.grapevine.coordination.queue.Queues;
import io.grapevine.coordination.schedule.Cron;
import io.grapevine.coordination.schedule.Recurrence;
import io.grapevine.coordination.schedule.Schedule;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.job.AttemptId;
import io.grapevine.job.FailureCode;
import io.grapevine.job.WorkType;
import io.grapevine.starter.TestApplications.WithDatabase;
import io.grapevine.starter.handlers.ClientViews;
import io.grapevine.starter.handlers.PeerJobBuilder;
import io.grapevine.starter.settings.WorkerProperties;
import io.grapevine.testing.DocumentedCode;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotBlank;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.LocalValidatorFactoryBean;
import tools.jackson.databind.json.JsonMapper;

/** Annotated methods in one application that has {@code grapevine.test=true}. */
@Tag("slow")
class JobHandlerTest {
  private static final TestApplications APPLICATIONS = new TestApplications();
  private static ConfigurableApplicationContext context;
  private static JobClient jobs;

  record Pet(String name, int age) {}

  record Order(@Min(1) int quantity, @NotNull Path scan) {}

  interface Create {}

  record Item(@NotNull(groups = Create.class) String name) {}

  abstract static class Describer<T> {
    @JobHandler("inherited")
    String describe(T payload) {
      return payload.getClass().getSimpleName();
    }
  }

  static class Handlers extends Describer<Pet> {
    private static final ThreadLocal<String> LOGIN = ThreadLocal.withInitial(() -> "anonymous");
    private final AtomicInteger attempts = new AtomicInteger();
    private final JdbcClient sql;

    Handlers(JdbcClient sql) {
      this.sql = sql;
      sql.sql("CREATE TABLE pets (name VARCHAR(20))").update();
    }

    @JobHandler(value = "order", maxAttempts = 2, backoff = "1ms")
    int order(@Valid Order order) {
      return order.quantity();
    }

    @JobHandler(value = "names", maxAttempts = 1)
    void names(List<@NotBlank String> names) {}

    @JobHandler(value = "grouped", maxAttempts = 1)
    void grouped(JobContext job, @Validated Order order) {}

    @JobHandler(value = "items", maxAttempts = 1)
    @Validated(Create.class)
    void items(List<@Valid Item> items) {}

    @JobHandler("declined")
    void declined() {
      CompletableFuture.runAsync(
              () -> {
                throw WorkException.permanent("The card was declined.");
              })
          .join();
    }

    @JobHandler("payload")
    Pet birthday(Pet pet) {
      if (pet.age() < 0) {
        throw WorkException.permanent("the age is negative");
      }
      return new Pet(pet.name(), pet.age() + 1);
    }

    @JobHandler("party")
    FanOut party(List<Pet> pets) {
      return FanOut.of(pets.stream().map(pet -> jobs.job("payload", pet)).toList());
    }

    @JobHandler("first-cat")
    FanOut firstCat(List<Pet> pets) {
      return party(pets).then(jobs.job("generic", Map.of("dogs", List.of())), "cats");
    }

    record Guests(String host, @Nullable List<Pet> pets) {}

    @JobHandler("hosted-party")
    FanOut hostedParty(List<Pet> pets) {
      return party(pets).then(jobs.job("guests", new Guests("Zoë", null)), "pets");
    }

    @JobHandler("misnamed-party")
    FanOut misnamedParty(List<Pet> pets) {
      return party(pets).then(jobs.job("guests", new Guests("Zoë", null)), "animals");
    }

    @JobHandler("wrapped-party")
    Map<String, FanOut> wrappedParty(List<Pet> pets) {
      return Map.of("party", party(pets));
    }

    @JobHandler("unsent-party")
    List<JobBuilder> unsentParty(List<Pet> pets) {
      return party(pets).children();
    }

    @JobHandler("guests")
    String guests(Guests guests) {
      return guests.host() + guests.pets();
    }

    @JobHandler("festival")
    FanOut festival(List<Pet> pets) {
      return FanOut.of(List.of(jobs.job("party", pets)));
    }

    @JobHandler("two-parties")
    FanOut twoParties(List<Pet> pets) {
      return party(pets).then(jobs.job("party", null));
    }

    @JobHandler("keyed-child")
    FanOut keyedChild() {
      return FanOut.of(List.of(jobs.job("none", null).idempotencyKey("key")));
    }

    @JobHandler("family")
    FanOut family() {
      return FanOut.of(
          Stream.of("elsewhere", "impatient")
              .map(it -> jobs.job(it, null).delay(Duration.ofHours(1)))
              .toList());
    }

    @JobHandler("both")
    String both(JobContext job, Pet pet) {
      return pet.name() + job.id();
    }

    @JobHandler("context")
    int context(JobContext job) {
      return job.attempt();
    }

    @JobHandler(value = "none", cron = "${none.cron}", zone = "Europe/Berlin")
    void none() {}

    @JobHandler("generic")
    String generic(Map<String, List<Pet>> pets) {
      return pets.getOrDefault("cats", List.of()).getFirst().name();
    }

    @JobHandler("insert")
    @Transactional
    void insert(Pet pet) {
      sql.sql("INSERT INTO pets VALUES (?)").param(pet.name()).update();
      var _ = birthday(pet);
    }

    @JobHandler("disguised")
    @SuppressWarnings("FutureReturnValueIgnored") // This is the mistake under test.
    Object disguised() {
      return new CompletableFuture<String>();
    }

    @JobHandler("login")
    String login(String user) {
      String before = LOGIN.get();
      LOGIN.set(user);
      return before;
    }

    @JobHandler(value = "impatient", maxAttempts = 1)
    int awaitInASharedSlot() throws Exception {
      return run("context", null).as(Integer.class);
    }

    @JobHandler(value = "patient", concurrency = 1)
    int awaitInItsOwnSlot() throws Exception {
      return run("context", null).as(Integer.class);
    }

    @JobHandler(value = "deep", maxAttempts = 1)
    void failInALibrary() {
      LoggerFactory.getLogger(Handlers.class).warn("The tray {} is empty", 2);
      Function<String, Integer> parse = Integer::valueOf;
      for (int frames = 0; frames < 200; frames++) {
        parse = parse.andThen(Function.identity());
      }
      var _ = parse.apply("many");
    }

    @JobHandler(value = "tick", cron = "* * * * * *")
    void tick() {}

    @JobHandler("flaky")
    int flaky() throws IOException {
      if (attempts.incrementAndGet() == 1) {
        throw new IOException("the printer is off");
      }
      return attempts.get();
    }
  }

  @BeforeAll
  static void start() {
    List<String> settings =
        List.of(
            "grapevine.test=true",
            "grapevine.storage.url=jdbc:postgresql://production.invalid/shop",
            "grapevine.network.listen=/ip4/192.0.2.1/tcp/4001",
            "none.cron=0 3 29 2 *",
            "database.url=" + TestApplications.freshH2Url());
    context =
        APPLICATIONS.start(
            settings,
            WithDatabase.class,
            LocalValidatorFactoryBean.class,
            Handlers.class,
            UseCase.class);
    jobs = context.getBean(JobClient.class);
  }

  @AfterAll
  static void stop() {
    APPLICATIONS.close();
  }

  @Test
  void handlerTakesPayloadContextBothOrNeither() throws Exception {
    Pet leo = new Pet("Leo", 3);
    JobId both = jobs.submit("both", leo);

    assertThat(run("payload", leo).as(Pet.class)).isEqualTo(new Pet("Leo", 4));
    assertThat(jobs.await(both, PATIENCE).as(String.class)).isEqualTo("Leo" + both);
    assertThat(run("context", leo).as(Integer.class)).isOne();
    assertThat(run("none", null).bytes()).asString().isEqualTo("null");
  }

  @Test
  void payloadHasItsGenericType() throws Exception {
    Pet leo = new Pet("Leo", 3);

    assertThat(run("generic", Map.of("cats", List.of(leo))).as(String.class)).isEqualTo("Leo");
    assertThat(run("inherited", leo).as(String.class)).isEqualTo("Pet");
  }

  @Test
  void transactionOfAHandlerIsRolledBackByAWorkException() throws Exception {
    run("insert", new Pet("Leo", 3));

    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> run("insert", new Pet("Max", -1)))
        .withMessageContaining("the age is negative");
    assertThat(context.getBean(JdbcClient.class).sql("SELECT * FROM pets").query().singleColumn())
        .containsExactly("Leo");
  }

  @Test
  void cronPlaceholderIsResolved() {
    Recurrence recurrence =
        context
            .getBean(Schedules.class)
            .find(new Schedule.Id("none", "application"))
            .map(Schedule::definition)
            .orElseThrow()
            .recurrence();

    assertThat(recurrence).isEqualTo(new Cron("0 3 29 2 *", ZoneId.of("Europe/Berlin")));
  }

  @Test
  void makeDueEndsADelayAndABackoff() throws Exception {
    Duration hour = Duration.ofHours(1);
    JobId id = jobs.job("flaky", null).delay(hour).backoff(hour, hour).submit();
    assertThat(jobs.find(id).orElseThrow().status()).isEqualTo(JobStatus.SCHEDULED);

    context.getBean(TestJobs.class).makeDue();
    await()
        .atMost(PATIENCE)
        .until(
            () -> jobs.find(id).orElseThrow(),
            job -> job.status() == JobStatus.SCHEDULED && job.attempts().size() == 1);
    context.getBean(TestJobs.class).makeDue();

    assertThat(jobs.await(id, PATIENCE).as(Integer.class)).isEqualTo(2);
  }

  @Test
  void fanOutHasTheResultsOfItsChildrenOrOfItsLastStep() throws Exception {
    List<Pet> pets = List.of(new Pet("Leo", 3), new Pet("Max", 1));

    assertThat(run("party", pets).as(Pet[].class)).extracting(Pet::age).containsExactly(4, 2);
    assertThat(run("two-parties", pets).as(Pet[].class)).extracting(Pet::age).containsExactly(5, 3);
    assertThat(run("first-cat", pets).as(String.class)).isEqualTo("Leo");
  }

  @Test
  void lastStepGetsTheResultsInThePlaceOfARecordsNull() throws Exception {
    assertThat(run("hosted-party", List.of(new Pet("Leo", 3))).as(String.class))
        .isEqualTo("Zoë" + List.of(new Pet("Leo", 4)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "misnamed-party | no JSON member animals for the results. Use one of [host, pets]",
        "wrapped-party | Return it directly",
        "unsent-party | return it in FanOut.of"
      })
  void fanOutWhoseResultsOrChildrenWouldBeLostFails(String type, String error) {
    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> run(type, List.of(new Pet("Leo", 3))))
        .withMessageContaining(error);
  }

  @Test
  void fanOutRefusesASecondLastStep() {
    FanOut saved = FanOut.of(List.of()).then(jobs.job("save", null));

    assertThatExceptionOfType(IllegalStateException.class)
        .isThrownBy(() -> saved.then(jobs.job("notify", null)))
        .withMessageContaining("only one last step");
  }

  @Test
  void builderAddsToItsListsWithEachCall() {
    var first = jobs.submit("none", null);
    var second = jobs.submit("none", null);
    JobBuilder job = jobs.job("none", null);

    job.after(first).after(second).after(first).afterAny(first).afterAny(second);

    var options = ((PeerJobBuilder) job).request().options();
    assertThat(List.of(options.after(), options.afterAny()))
        .allSatisfy(list -> assertThat(list).hasSize(2));
  }

  @Test
  void failureOfANestedTreeNamesItsDeepestPart() {
    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> run("festival", List.of(new Pet("Leo", 3), new Pet("Max", -1))))
        .withMessageContaining("child 2 of child 1, a job of type payload on ");
  }

  @Test
  void fanOutFailsWithTheErrorOfItsChild() {
    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> run("party", List.of(new Pet("Max", -1))))
        .withMessageContaining("the age is negative");
  }

  @Test
  void childGetsTheAttemptsOfItsHandlerOrElseOfItsQueue() {
    Peer peer = context.getBean(Peer.class);
    for (String type : List.of("elsewhere", "impatient")) {
      peer.backend().queues().setDefaults(new WorkType(type), new Queues.Defaults(null, 2, null));
    }

    var parent = jobs.submit("family", null);

    JobQuery children =
        JobQuery.builder(9)
            .scope(new JobQuery.Scope.ChildrenOf(ClientViews.internal(parent)))
            .build();
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(peer.store().list(children).jobs())
                    .map(it -> it.spec().options().maxAttempts())
                    .containsExactlyInAnyOrder(2, 1));
    jobs.cancel(parent);
  }

  @Test
  void childWithAKeyFailsItsParent() {
    assertThatExceptionOfType(JobFailedException.class)
        .isThrownBy(() -> run("keyed-child", null))
        .withMessageContaining("may set only requirements");
  }

  @Test
  void batchHasTheResultOrFailureOfEachItem() throws Exception {
    JobId id = jobs.batch("payload", List.of(new Pet("Leo", 3), new Pet("Max", -1))).submit();

    assertThatExceptionOfType(JobFailedException.class).isThrownBy(() -> jobs.await(id, PATIENCE));

    List<BatchItemResult> items = jobs.items(id);
    assertThat(items).extracting(BatchItemResult::index).containsExactly(0, 1);
    assertThat(items.getFirst().as(Pet.class)).isEqualTo(new Pet("Leo", 4));
    assertThatIllegalStateException()
        .isThrownBy(() -> items.getLast().as(Pet.class))
        .withMessageContaining("the age is negative");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          order   | {"quantity":-5}     | quantity must be greater than or equal to 1; scan must not be null
          order   | {"quantity":"many"} | cannot read the payload at quantity
          use-case | {"quantity":1} | The payload is invalid: scan must not be null
          use-case | null | The payload is invalid: it must not be null
          names   | ["a"," "]           | [1] must not be blank
          items   | [{}]                | [0].name must not be null
          grouped | {"quantity":1}      | The payload is invalid: scan must not be null
          """)
  void payloadThatIsInvalidOrUnreadableIsRejectedWithItsField(
      String type, String payload, String error) {
    JobId id = jobs.submit(type, JsonMapper.shared().readTree(payload));

    assertThatThrownBy(() -> jobs.await(id, PATIENCE)).hasMessageContaining(error);
    var job = context.getBean(Peer.class).store().find(ClientViews.internal(id)).orElseThrow();
    assertThat(job).extracting("outcome.failure.code").isEqualTo(FailureCode.INPUT_REJECTED);
    assertThat(job.attempts()).hasSize(type.equals("order") ? 2 : 1);
  }

  @Test
  void workExceptionInsideAFutureDeterminesTheFailure() {
    assertThatThrownBy(() -> run("declined", null)).hasMessageEndingWith("The card was declined.");
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void startWarnsOfAPayloadThatNothingValidates(CapturedOutput output) {
    try (var applications = new TestApplications()) {
      var _ = applications.start(List.of("grapevine.test=true"), Unchecked.class);
    }

    assertThat(output)
        .contains("Unchecked.handle is not validated", "spring-boot-starter-validation");
  }

  /** Method validation would refuse this class, since its interface has no such annotation. */
  static class UseCase implements Consumer<Order> {
    @Override
    @JobHandler(value = "use-case", maxAttempts = 1)
    public void accept(@Valid Order order) {}
  }

  static class Unchecked {
    @JobHandler("unchecked")
    void handle(@Min(1) int number) {}
  }

  @Test
  void futureThatTheSignatureHidesFailsTheJob() {
    assertThatThrownBy(() -> run("disguised", null)).hasMessageContaining("returned a future");
  }

  @Test
  void threadLocalStateDoesNotPassBetweenJobs() throws Exception {
    for (String user : List.of("Ada", "Bob", "Eve")) {
      assertThat(run("login", user).as(String.class)).isEqualTo("anonymous");
    }
  }

  @Test
  void handlerMayAwaitAJobOnlyInASlotOfItsOwn() throws Exception {
    assertThat(context.getBean(WorkerProperties.class).slots()).isOne();
    assertThat(run("patient", null).as(Integer.class)).isOne();
    assertThatThrownBy(() -> run("impatient", null)).hasMessageContaining("could deadlock");
  }

  @Test
  void failedJobHasTheLogAndTheStackFrameOfItsHandler() {
    JobId id = jobs.submit("deep", null);
    assertThatThrownBy(() -> jobs.await(id, PATIENCE)).isInstanceOf(JobFailedException.class);

    assertThat(jobs.find(id).orElseThrow().attempts().getFirst().stackTrace().orElseThrow())
        .contains("Handlers.failInALibrary(");
    var logs = context.getBean(Peer.class).store().logs();
    var log =
        await()
            .atMost(PATIENCE)
            .until(
                () -> logs.read(new AttemptId(ClientViews.internal(id), 1), 0),
                Optional::isPresent);
    assertThat(log.orElseThrow().text().array()).asString().contains("WARN", "The tray 2 is empty");
  }

  @Test
  void scheduleDoesNotFireByItselfInATest() throws Exception {
    jobs.await(jobs.job("none", null).delay(Duration.ofSeconds(2)).submit(), PATIENCE);
    assertThat(jobs.select().type("tick").stream()).isEmpty();
  }

  static class TwoPayloads {
    @JobHandler("a")
    void handle(String one, String other) {}
  }

  static class Static {
    @JobHandler("a")
    static void handle() {}
  }

  static class CronWithPayload {
    @JobHandler(value = "a", cron = "* * * * *")
    void handle(String payload) {}
  }

  static class CronAndInterval {
    @JobHandler(value = "a", cron = "0 3 * * *", every = "1h")
    void handle() {}
  }

  static class ShortInterval {
    @JobHandler(value = "a", every = "500ms")
    void handle() {}
  }

  static class WrongCron {
    @JobHandler(value = "a", cron = "nightly")
    void handle() {}
  }

  static class Asynchronous {
    @JobHandler("a")
    CompletableFuture<String> handle() {
      return new CompletableFuture<>();
    }
  }

  static class InBackground {
    @Async
    @JobHandler("a")
    void handle() {}
  }

  static class Reactive {
    @JobHandler("a")
    Flow.Publisher<String> handle() {
      return _ -> {};
    }
  }

  static class Twice {
    @JobHandler("a")
    void handle() {}

    @JobHandler("a")
    void handleAgain() {}
  }

  static Stream<Arguments> mistakes() {
    return Stream.of(
        arguments(TwoPayloads.class, "one payload and a JobContext"),
        arguments(Static.class, "private, static or final"),
        arguments(CronWithPayload.class, "it must not take a payload"),
        arguments(WrongCron.class, "cron expression 'nightly'"),
        arguments(CronAndInterval.class, "it has every, so it must not have cron or zone"),
        arguments(ShortInterval.class, "from one second"),
        arguments(Asynchronous.class, "not a future"),
        arguments(InBackground.class, "@Async"),
        arguments(Reactive.class, "a publisher"),
        arguments(Twice.class, "two handlers are registered for the work type a"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void wrongHandlerStopsTheStartAndIsNamed(Class<?> bean, String reason) {
    assertThatThrownBy(() -> APPLICATIONS.start(List.of("grapevine.test=true"), bean))
        .hasMessageContainingAll(bean.getName() + ".handle", reason);
  }

  private static JobResult run(String type, @Nullable Object payload) throws Exception {
    return jobs.await(jobs.submit(type, payload), PATIENCE);
  }

  @Test
  void handlersHaveTheClassLoaderOfTheirCode(@TempDir Path folder) throws Exception {
    String source =
        """
        import io.grapevine.work.*;
        public class Plugin implements WorkHandler {
          public io.grapevine.job.WorkType type() { return new io.grapevine.job.WorkType("plugin"); }
          public WorkResult run(WorkContext job) { return WorkResult.json(hasOwnLoader()); }
          @io.grapevine.client.JobHandler("method")
          boolean hasOwnLoader() {
            return Thread.currentThread().getContextClassLoader() == Plugin.class.getClassLoader();
          }
        }
        """;
    Class<?> plugin = DocumentedCode.compile("Plugin", source, folder);
    JobClient client =
        APPLICATIONS.start(List.of("grapevine.test=true"), plugin).getBean(JobClient.class);

    for (String type : List.of("plugin", "method")) {
      assertThat(client.await(client.submit(type, 1), PATIENCE).as(Boolean.class)).isTrue();
    }
  }
}
