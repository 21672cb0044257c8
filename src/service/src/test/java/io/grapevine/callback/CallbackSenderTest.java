package io.grapevine.callback;

import static io.grapevine.storage.backend.JobStores.storageOf;
import static io.grapevine.storage.backend.StoredJobs.refused;
import static io.grapevine.storage.backend.StoredJobs.submitted;
import static io.grapevine.storage.backend.StoredJobs.withCallback;
import static io.grapevine.testing.JobSamples.content;
import static io.grapevine.testing.JobSamples.job;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grapevine.coordination.Submission;
import io.grapevine.job.CallbackStatus;
import io.grapevine.job.CallbackStatus.State;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.storage.backend.JobStores;
import io.grapevine.storage.backend.StoredJobs;
import io.grapevine.storage.jobs.SqlJobStore;
import io.grapevine.storage.sql.Database;
import io.grapevine.storage.sql.DatabaseConfig;
import io.grapevine.storage.sql.TestSql;
import io.grapevine.testing.Intakes;
import io.grapevine.testing.RawServer;
import io.grapevine.testing.WebhookReceiver;
import io.grapevine.work.http.AllowedTarget;
import io.grapevine.work.http.TargetPolicy;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.util.ReflectionTestUtils;

/** The sender with a real store and a real receiver. Its clock moves only when a test moves it. */
@Tag("slow")
class CallbackSenderTest {
  private static final String SECRET = "whsec_" + "A".repeat(43) + "=";
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private final AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
  private final InstantSource clock = () -> Objects.requireNonNull(now.get());
  private final Map<String, String> nameServer = new ConcurrentHashMap<>();
  private Database database;
  private SqlJobStore store;
  private WebhookReceiver receiver;
  private CallbackSender sender;
  private volatile boolean isSigningBroken;

  @BeforeEach
  void open() throws Exception {
    database = Database.open(DatabaseConfig.of(Database.MEMORY));
    store = JobStores.open(database, StoredJobs.SELF, StoredJobs.CONFIG, clock);
    receiver = new WebhookReceiver();
    sender = startSender();
  }

  @AfterEach
  void close() {
    receiver.close();
    sender.close();
    store.close();
    database.close();
  }

  @Test
  void callbackIsSignedAndCarriesTheOutcomeButNoResult() {
    var submission = withCallback(submitted(1, Map.of("order", "ö7")), receiver.url());
    Intakes.admit(store, submission, null, null).join();
    assertThat(status(1)).isEqualTo(CallbackStatus.WAITING);
    for (JobEvent event : StoredJobs.success(1, content("confidential"))) {
      store
          .append(event, event instanceof JobEvent.Concluded ? content("confidential") : null)
          .join();
    }

    assertThat(awaitStatus(1, status -> status.state() == State.DELIVERED))
        .isEqualTo(new CallbackStatus(State.DELIVERED, 1, clock.instant(), null, null));
    WebhookReceiver.Request request = receiver.requests().getFirst();
    assertThat(request.isSignedWith(SECRET)).isTrue();
    assertThat(request.id()).isEqualTo(job(1).toString());
    assertThat(request.body())
        .isEqualTo(
            """
            {"type":"job.ended","timestamp":"2030-01-01T00:00:01Z","data":{"id":"%s",\
            "type":"echo","status":"SUCCEEDED","labels":{"order":"ö7"}}}\
            """
                .formatted(job(1)));
  }

  @Test
  void jobWithoutACallbackLeavesNothingInTheOutbox() {
    Intakes.admit(store, submitted(1), null, null).join();
    store.append(refused(1), null).join();

    assertThat(storageOf(store).callbacks().pendingByClient()).isEmpty();
    assertThat(store.callbackStatus(store.find(job(1)).orElseThrow())).isEmpty();
  }

  @Test
  void failedCallbackIsRepeatedWithTheSameIdAfterTheReceiversPause() throws Exception {
    receiver.answer(429, Map.of("Retry-After", "120"));
    finish(1, receiver.url());

    CallbackStatus failed = awaitStatus(1, status -> status.lastError() != null);
    assertThat(failed.lastError()).isEqualTo("The receiver answered with status 429.");
    assertThat(failed.nextAttemptAt()).isEqualTo(clock.instant().plusSeconds(120));

    receiver.answer(200);
    restartAfter(Duration.ofMinutes(2));

    assertThat(awaitStatus(1, status -> status.state() == State.DELIVERED).attempts()).isEqualTo(2);
    assertThat(receiver.requests()).hasSize(2).allMatch(one -> one.id().equals(job(1).toString()));
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void failuresAreLoggedOnceAMinute(CapturedOutput log) {
    receiver.answer(500);
    finish(1, receiver.url());
    await().atMost(PATIENCE).until(() -> log.getAll().contains(job(1).toString()));

    finish(2, receiver.url());
    await().atMost(PATIENCE).until(() -> sender.attemptsEndingAs(State.PENDING) == 2);

    assertThat(log.getAll())
        .containsOnlyOnce("will be retried. The receiver answered with status 500.");
  }

  @Test
  void callbackIsGivenUpWhenTheReceiverIsGone() {
    receiver.answer(410);
    finish(1, receiver.url());

    assertThat(awaitStatus(1, status -> status.state() == State.GIVEN_UP).attempts()).isOne();
    await().atMost(PATIENCE).until(() -> sender.attemptsEndingAs(State.GIVEN_UP) == 1);
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void callbackOfAJobThatIsDeletedMeanwhileIsDroppedWithoutALogLine(CapturedOutput log)
      throws Exception {
    receiver.answer(WebhookReceiver.HANG);
    finish(1, receiver.url());
    await().atMost(PATIENCE).until(() -> receiver.requests().size() == 1);

    assertThat(store.delete(List.of(job(1)))).hasSize(1);
    receiver.answerLatest(410);

    var inFlight =
        (Collection<?>) Objects.requireNonNull(ReflectionTestUtils.getField(sender, "inFlight"));
    await().atMost(PATIENCE).until(inFlight::isEmpty);
    assertThat(log.getAll()).doesNotContain(job(1).toString());
    assertThat(sender.attemptsEndingAs(State.GIVEN_UP)).isZero();
  }

  @Test
  void callbackThatAStopHasCutOffIsRepeatedWhenItsClaimExpires() throws Exception {
    receiver.answer(WebhookReceiver.HANG);
    finish(1, receiver.url());
    await().atMost(PATIENCE).until(() -> receiver.requests().size() == 1);

    receiver.answer(200);
    restartAfter(CallbackSender.CLAIM_TIME);

    assertThat(awaitStatus(1, status -> status.state() == State.DELIVERED).attempts()).isEqualTo(2);
  }

  @Test
  void callbackOfADamagedJobIsGivenUpWithoutARequest() throws Exception {
    sender.close();
    finish(1, receiver.url());
    change("UPDATE jobs SET history = 'damaged'");

    restartAfter(Duration.ZERO);

    await().atMost(PATIENCE).until(() -> sender.attemptsEndingAs(State.GIVEN_UP) == 1);
    assertThat(storageOf(store).callbacks().pendingByClient()).isEmpty();
    assertThat(receiver.requests()).isEmpty();
  }

  @Test
  void callbackWhoseJobCannotBeReadIsRepeatedWhenItsClaimExpires() throws Exception {
    sender.close();
    finish(1, receiver.url());
    Job job = store.find(job(1)).orElseThrow();
    change("ALTER TABLE submissions RENAME TO hidden");

    restartAfter(Duration.ZERO);
    await().atMost(PATIENCE).until(() -> store.callbackStatus(job).orElseThrow().attempts() == 1);
    sender.close();

    assertThat(store.callbackStatus(job).orElseThrow().lastError()).isNull();
    change("ALTER TABLE hidden RENAME TO submissions");
    restartAfter(CallbackSender.CLAIM_TIME);
    awaitStatus(1, status -> status.state() == State.DELIVERED);
  }

  @Test
  void callbackThatHitsABugCountsAsFailedAndIsRepeated() throws Exception {
    isSigningBroken = true;
    finish(1, receiver.url());

    assertThat(awaitStatus(1, status -> status.lastError() != null).lastError())
        .startsWith("The peer could not send the request.");

    isSigningBroken = false;
    restartAfter(Duration.ofMinutes(1));
    assertThat(awaitStatus(1, status -> status.state() == State.DELIVERED).attempts()).isEqualTo(2);
  }

  @Test
  void redirectIsAFailureAndIsNotFollowed() throws Exception {
    try (WebhookReceiver other = new WebhookReceiver()) {
      receiver.answer(307, Map.of("Location", other.url()));
      finish(1, receiver.url());

      assertThat(awaitStatus(1, status -> status.lastError() != null).lastError())
          .contains("307", "Redirects are not followed");
      assertThat(other.requests()).isEmpty();
    }
  }

  @Test
  void nameThatTurnsToAForbiddenAddressAfterTheSubmissionIsNotCalled() throws Exception {
    try (RawServer target = RawServer.forbidden("127.0.0.2", 0)) {
      String url = "http://rebound.example:" + target.port();
      nameServer.put("rebound.example", "127.0.0.1");
      assertThat(sender.refusal(url, "ada")).isEmpty();

      nameServer.put("rebound.example", "127.0.0.2");
      finish(1, url);

      assertThat(awaitStatus(1, status -> status.lastError() != null).lastError())
          .contains(
              "rebound.example leads to a loopback address",
              "grapevine.callbacks.allowed-networks");
      assertThat(target.connections()).isZero();
    }
  }

  /** This only asks the policy. No job is stored, so nothing can be sent to these addresses. */
  @ParameterizedTest
  @CsvSource({
    "http://169.254.169.254/latest, link-local",
    "http://[::ffff:10.0.0.1]/, private",
    "http://93.184.216.34:25/, blocked port",
    "https://ann:secret@example.org/, user name",
    "file:///etc/passwd, not an absolute http"
  })
  void submissionIsRefusedIfItsCallbackCanNeverBeSent(String url, String reason) {
    assertThat(sender.refusal(url, "ada").orElseThrow())
        .isInstanceOfSatisfying(
            Submission.OutOfRange.class, refusal -> assertThat(refusal.detail()).contains(reason));
  }

  @Test
  void submissionIsAcceptedIfItsReceiverHasNoAddressYet() {
    assertThat(sender.refusal("https://later.example/", "ada")).isEmpty();
  }

  @Test
  void submissionIsRefusedWhileItsClientHasTooManyPendingCallbacks() throws Exception {
    database
        .writer()
        .submit(
            rows -> {
              for (int i = 0; i < CallbackSender.PENDING_PER_CLIENT; i++) {
                rows.add(
                    TestSql.of(
                        rows,
                        "INSERT INTO callbacks VALUES (?, ?, 'ada', 'a', 'PENDING', 1, NULL, NULL,"
                            + " ?)",
                        i,
                        StoredJobs.SELF.toString(),
                        Long.MAX_VALUE));
              }
            })
        .join();
    restartAfter(Duration.ZERO);

    await().atMost(PATIENCE).until(() -> sender.pending() == CallbackSender.PENDING_PER_CLIENT);
    assertThat(sender.refusal(receiver.url(), "ada"))
        .containsInstanceOf(Submission.OverQuota.class);
    assertThat(sender.refusal(receiver.url(), "ben")).isEmpty();
  }

  @Test
  void receiverThatHangsWithABacklogDelaysNoOtherReceiver() throws Exception {
    receiver.answer(WebhookReceiver.HANG);
    IntStream.rangeClosed(1, 200)
        .mapToObj(number -> finishLater(number, receiver.url()))
        .toList()
        .forEach(CompletableFuture::join);
    now.set(clock.instant().plusSeconds(1));

    try (WebhookReceiver other = new WebhookReceiver()) {
      finish(201, other.url());
      awaitStatus(201, status -> status.state() == State.DELIVERED);
    }

    assertThat(sender.attemptsEndingAs(State.PENDING)).as("requests that timed out").isZero();
    assertThat(IntStream.rangeClosed(1, 200).map(number -> status(number).attempts()).sum())
        .isEqualTo(CallbackSender.REQUESTS_PER_RECEIVER);
  }

  /** The receiver is stored, logged and limited, so it must have nothing of the path. */
  @ParameterizedTest
  @CsvSource({
    "http://hooks.example\\a-token, hooks.example:80",
    "HTTP://Hooks.example:/a, hooks.example:80",
    "http://hooks.example:00080?a, hooks.example:80",
    "'https://hooks.example ', hooks.example:443",
    "https://[2001:db8::1]:8443#a, [2001:db8::1]:8443"
  })
  void receiverOfACallbackIsItsHostAndPortInAnySpelling(String url, String expected) {
    sender.close();
    finish(1, url);

    assertThat(storageOf(store).callbacks().pending(Set.of(), Set.of(), 1).getFirst().receiver())
        .isEqualTo(expected);
  }

  private CallbackSender startSender() throws Exception {
    TargetPolicy policy = new TargetPolicy(List.of(AllowedTarget.parse("127.0.0.1/32")), Set::of);
    WebhookClient webhooks =
        new WebhookClient(policy, this::resolve, SSLContext.getDefault(), _ -> secret(), clock);
    CallbackSender started = new CallbackSender(storageOf(store).callbacks(), webhooks, clock);
    started.start();
    return started;
  }

  private String secret() {
    if (isSigningBroken) {
      throw new IllegalStateException("broken on purpose");
    }
    return SECRET;
  }

  private void change(String sql) {
    database.writer().submit(rows -> rows.execute(TestSql.of(rows, sql))).join();
  }

  private List<InetAddress> resolve(String host) throws UnknownHostException {
    try {
      return List.of(InetAddress.ofLiteral(nameServer.getOrDefault(host, host)));
    } catch (IllegalArgumentException unknown) {
      throw new UnknownHostException(host);
    }
  }

  private void restartAfter(Duration pause) throws Exception {
    sender.close();
    now.set(clock.instant().plus(pause));
    sender = startSender();
  }

  private void finish(int number, String url) {
    finishLater(number, url).join();
  }

  private CompletableFuture<Void> finishLater(int number, String url) {
    return Intakes.admit(store, withCallback(submitted(number), url), null, null)
        .thenCompose(_ -> store.append(refused(number), null));
  }

  private CallbackStatus status(int number) {
    return store.callbackStatus(store.find(job(number)).orElseThrow()).orElseThrow();
  }

  private CallbackStatus awaitStatus(int number, Predicate<CallbackStatus> condition) {
    return await().atMost(PATIENCE).until(() -> status(number), condition);
  }
}
