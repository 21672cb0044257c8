package io.grapevine.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.grapevine.coordination.Activity;
import io.grapevine.coordination.BulkSubmission;
import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.CoordinationService.Cancellation;
import io.grapevine.coordination.CoordinationService.Watch;
import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.Submission;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.coordination.directory.PeerNames;
import io.grapevine.coordination.directory.WorkCatalog;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.coordination.store.AttemptLogs;
import io.grapevine.coordination.store.JobFiles;
import io.grapevine.coordination.store.JobPage;
import io.grapevine.coordination.store.JobQuery;
import io.grapevine.coordination.store.JobReader;
import io.grapevine.coordination.tree.JobTrees;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobOptions;
import io.grapevine.job.JobSpec;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WaitReason;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.data.Digest;
import io.grapevine.ledger.OutcomeLedger;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * A service in which nothing happens but what the test makes happen: jobs stay as they are until
 * the test adds to their history.
 */
public final class FakeCoordinationService
    implements CoordinationService, StubJobReader, WorkCatalog, KnownWorkTypes {
  private final Map<JobId, WaitReason> waitReasons = new HashMap<>();
  private final Map<JobId, Job> jobs = new HashMap<>();
  private final Map<JobId, List<JobEvent>> histories = new HashMap<>();
  private final Map<JobId, Content> results = new HashMap<>();
  private final Set<Digest> deletedFiles = ConcurrentHashMap.newKeySet();
  private final List<Watcher> watchers = new CopyOnWriteArrayList<>();
  private final List<Consumer<JobEvent>> watchersOfAll = new CopyOnWriteArrayList<>();
  private final List<JobRequest> requests = new ArrayList<>();
  private volatile JobTrees trees = new StubJobTrees() {};
  private final FakeLedger ledger = new FakeLedger();
  private final List<KnownPeer> workers = new ArrayList<>();
  private final Set<Quarantine> quarantines = new HashSet<>();
  private NetworkSnapshot network =
      new NetworkSnapshot(Peers.SELF, List.of(), List.of(), List.of(), Map.of());
  private final PeerNames names = new PeerNames(Peers.SELF, "me", new NoArchive());

  /** Jobs whose cancellation is not stored yet; {@link #await} stores it. */
  private final Set<JobId> cancelled = new HashSet<>();

  private @Nullable Submission nextAnswer;
  private @Nullable RuntimeException fault;
  private @Nullable RuntimeException laterFault;
  private Duration lastWait = Duration.ZERO;
  private long ids;
  private AttemptLogs logs = new StubJobLogs() {};

  /** Forgets everything. */
  public synchronized void reset() {
    jobs.clear();
    trees = new StubJobTrees() {};
    logs = new StubJobLogs() {};
    waitReasons.clear();
    histories.clear();
    results.clear();
    watchers.clear();
    requests.clear();
    cancelled.clear();
    ledger.clear();
    workers.clear();
    quarantines.clear();
    // Controllers keep this instance, and PeerNames has no way to forget all peers.
    for (String field : List.of("names", "counts")) {
      ((Map<?, ?>) requireNonNull(ReflectionTestUtils.getField(names, field))).clear();
    }
    names.heard(Peers.SELF, names.own(), null);
    network = new NetworkSnapshot(Peers.SELF, List.of(), List.of(), List.of(), Map.of());
    nextAnswer = null;
    fault = null;
    laterFault = null;
    lastWait = Duration.ZERO;
    ids = 0;
  }

  /** The next submission is answered like this. */
  public synchronized void answerNext(Submission answer) {
    nextAnswer = answer;
  }

  /** Every call fails like this from now on. */
  public synchronized void failWith(RuntimeException cause) {
    fault = cause;
  }

  /** Every call after the next submission fails like this. */
  public synchronized void failAfterSubmission(RuntimeException cause) {
    laterFault = cause;
  }

  /** Takes in a job of the given type as if it had been submitted. */
  public synchronized Job given(String type, String payload, Map<String, String> labels) {
    return given(type, payload, JobOptions.builder().labels(labels).build());
  }

  public synchronized Job given(String type, String payload, JobOptions options) {
    JobRequest request =
        new JobRequest(
            new WorkType(type),
            Content.of(Content.JSON, payload.getBytes(UTF_8)),
            options,
            "",
            null);
    return admitted(request);
  }

  /** Adds to the history of a job and tells watchers. */
  public void happens(JobEvent event) {
    synchronized (this) {
      JobId id = event.job();
      jobs.computeIfPresent(id, (_, job) -> job.apply(event));
      histories.computeIfAbsent(id, _ -> new ArrayList<>()).add(event);
      notifyAll();
    }
    watchers.stream()
        .filter(watcher -> watcher.job().equals(event.job()))
        .forEach(watcher -> watcher.consumer().accept(event));
    watchersOfAll.forEach(watcher -> watcher.accept(event));
  }

  /** Gives a job its result; the event is still to be added. */
  public synchronized void deliver(JobId job, Content result) {
    results.put(job, result);
  }

  /** The logs to be shown. */
  public synchronized void keep(AttemptLogs kept) {
    logs = kept;
  }

  @Override
  public synchronized AttemptLogs logs() {
    return logs;
  }

  /** Peers to be shown. */
  public synchronized void know(KnownPeer peer) {
    workers.add(peer);
    workers.sort(Comparator.comparing(known -> known.announcement().peer()));
  }

  /** A quarantine to be shown. */
  public synchronized void quarantine(Quarantine quarantine) {
    quarantines.add(quarantine);
  }

  /** The network to be shown. */
  public synchronized void connect(NetworkSnapshot view) {
    network = view;
  }

  /** What clients submitted, in this order. */
  public synchronized List<JobRequest> requests() {
    return List.copyOf(requests);
  }

  /** Longest wait that the latest caller of {@code await} was ready for. */
  public synchronized Duration lastWait() {
    return lastWait;
  }

  /** Watches that are not closed. */
  public int watcherCount() {
    return watchers.size();
  }

  @Override
  public void runNow(JobId id) {
    check();
  }

  @Override
  public Set<JobId> delete(List<JobId> ids) {
    check();
    return Set.of();
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public synchronized Submission submit(JobRequest request) {
    check();
    requests.add(request);
    Submission answer = nextAnswer;
    nextAnswer = null;
    fault = laterFault;
    return answer == null ? new Submission.Accepted(admitted(request)) : answer;
  }

  @Override
  public synchronized BulkSubmission submitAll(List<JobRequest> all) {
    check();
    requests.addAll(all);
    Submission answer = nextAnswer;
    nextAnswer = null;
    return answer == null
        ? new BulkSubmission.Accepted(all.stream().map(this::admitted).toList(), Set.of())
        : new BulkSubmission.Refused(0, answer);
  }

  private Job admitted(JobRequest request) {
    ids++;
    JobId id = JobId.at(1_700_000_000_000L + ids, ids, ids);

    JobSpec spec =
        new JobSpec(
            id,
            request.type(),
            request.payload(),
            request.options().toBuilder()
                .timeout(
                    request.options().timeout() == null
                        ? Duration.ofMinutes(1)
                        : request.options().timeout())
                .maxAttempts(
                    request.options().maxAttempts() == null ? 3 : request.options().maxAttempts())
                .build(),
            null,
            request.client());
    return given(
        new JobEvent.Submitted(
            spec.id(), Instant.ofEpochSecond(1_700_000_000L + ids), spec, Peers.SELF));
  }

  /** Takes in a job with this history. */
  public synchronized Job given(JobEvent.Submitted event) {
    Job job = Job.submitted(event);
    jobs.put(event.job(), job);
    histories.put(event.job(), new ArrayList<>(List.of(event)));
    return job;
  }

  private void check() {
    if (fault != null) {
      throw fault;
    }
  }

  @Override
  public synchronized Optional<Job> find(JobId id) {
    check();
    return Optional.ofNullable(jobs.get(id));
  }

  /** Sets what a job waits for. */
  public synchronized void waits(JobId id, WaitReason reason) {
    waitReasons.put(id, reason);
  }

  @Override
  public Optional<Submission> upload(String client, Blob file) {
    return Optional.empty();
  }

  @Override
  public synchronized Optional<WaitReason> waitReason(JobId id) {
    return Optional.ofNullable(waitReasons.get(id));
  }

  @Override
  public synchronized JobPage list(JobQuery query) {
    check();
    List<Job> found =
        jobs.values().stream()
            .filter(query::matches)
            .sorted(Comparator.comparing(Job::id).reversed())
            .toList();
    boolean more = found.size() > query.limit();
    List<Job> shown = more ? found.subList(0, query.limit()) : found;
    return new JobPage(shown, more ? shown.getLast().id() : null);
  }

  @Override
  public synchronized Optional<Cancellation> cancel(JobId id, String reason) {
    Optional<Job> found = find(id);
    found.filter(job -> !job.status().isFinal()).ifPresent(job -> cancelled.add(job.id()));
    return found.map(job -> new Cancellation(job, job.status().isFinal()));
  }

  @Override
  public synchronized Optional<Content> result(JobId id) {
    check();
    return Optional.ofNullable(results.get(id));
  }

  @Override
  public Optional<Content> payload(JobId id) {
    return find(id).map(job -> job.spec().payload());
  }

  @Override
  public synchronized List<JobEvent> history(JobId id) {
    check();
    return List.copyOf(histories.getOrDefault(id, List.of()));
  }

  @Override
  public Watch watch(JobId id, Consumer<JobEvent> consumer) {
    Watcher watcher = new Watcher(id, consumer);
    watchers.add(watcher);
    return () -> watchers.remove(watcher);
  }

  @Override
  public Watch watchAll(Consumer<JobEvent> consumer) {
    watchersOfAll.add(consumer);
    return () -> watchersOfAll.remove(consumer);
  }

  @Override
  public synchronized Optional<Job> await(JobId id, Duration limit, BooleanSupplier isAbandoned)
      throws InterruptedException {
    lastWait = limit;
    Job job = jobs.get(id);
    if (job != null && cancelled.remove(id)) {
      happens(new JobEvent.Concluded(id, JobStories.NOW, JobStories.cancelled(job)));
    }
    long end = System.nanoTime() + limit.toNanos();
    while (jobs.containsKey(id) && !find(id).orElseThrow().status().isFinal()) {
      long left = (end - System.nanoTime()) / 1_000_000;
      if (left <= 0) {
        break;
      }
      wait(left);
    }
    return find(id);
  }

  @Override
  public void awaitAny(List<JobId> ids, Duration limit, BooleanSupplier isAbandoned) {
    throw new UnsupportedOperationException("BulkTest waits at a real peer");
  }

  @Override
  public JobTrees trees() {
    return trees;
  }

  /** Gives every parent these children, which have ended in the order of their places. */
  public void givenChildren(JobTrees.Ended... children) {
    trees =
        new StubJobTrees() {
          @Override
          public List<Ended> endedAfter(JobId parent, int sequence) {
            return List.of(children).subList(sequence, children.length);
          }

          @Override
          public int sequenceOf(JobId parent, int place) {
            return place;
          }
        };
  }

  /** A child that has succeeded with this JSON. */
  public static JobTrees.Ended child(int place, String json) {
    return new JobTrees.Ended(
        JobSamples.job(100 + place),
        place,
        place,
        null,
        () -> Content.of(Content.JSON, json.getBytes(UTF_8)));
  }

  public void givenTrees(JobTrees value) {
    trees = value;
  }

  public JobReader store() {
    return this;
  }

  /** Removes a file from the store, as retention does. */
  public void deleteFile(Digest digest) {
    deletedFiles.add(digest);
  }

  @Override
  public JobFiles files() {
    return new StubJobFiles() {
      @Override
      public Set<Digest> keptBy(JobId job, List<Digest> digests) {
        return digests.stream()
            .filter(it -> !deletedFiles.contains(it))
            .collect(Collectors.toSet());
      }
    };
  }

  @Override
  public List<WorkTypeDescription> all() {
    return List.of(
        new WorkTypeDescription(
            new WorkType("echo"),
            "Returns its payload.",
            "{\"type\": [\"object\", \"string\"], \"maxProperties\": 1.50}",
            "{}",
            "{\"greeting\": \"hello\"}"));
  }

  @Override
  public List<PayloadError> check(WorkType type, Content payload) {
    return List.of();
  }

  @Override
  public synchronized List<KnownPeer> workers() {
    return List.copyOf(workers);
  }

  @Override
  public synchronized Set<Quarantine> quarantines() {
    return Set.copyOf(quarantines);
  }

  @Override
  public List<Activity> activity() {
    return List.of(new Activity(Instant.EPOCH, 3, 5, 2, Duration.ofSeconds(1)));
  }

  public synchronized PeerNames names() {
    return names;
  }

  @Override
  public synchronized NetworkSnapshot network() {
    check();
    return network;
  }

  public synchronized OutcomeLedger ledger() {
    return ledger;
  }

  private record Watcher(JobId job, Consumer<JobEvent> consumer) {}

  /** Peers with short stories. */
  public static final class Peers {
    /** The one that answers. */
    public static final PeerId SELF = numbered(0);

    private Peers() {}

    /** A peer id that depends on nothing but the number. */
    public static PeerId numbered(int number) {
      byte[] key = new byte[36];
      key[0] = 8;
      key[1] = 1;
      key[2] = 18;
      key[3] = 32;
      key[35] = (byte) number;
      return PeerId.ofPublicKey(key);
    }
  }

  @Override
  public void cancelAll(List<JobSpec> jobs, String reason) {
    jobs.forEach(job -> cancel(job.id(), reason));
  }

  @Override
  public void release(List<JobId> jobs) {}
}
