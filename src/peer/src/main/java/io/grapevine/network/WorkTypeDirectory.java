package io.grapevine.network;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.KnownWorkTypes;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.libp2p.host.ProtocolBinding;
import io.grapevine.libp2p.host.Stream;
import io.grapevine.libp2p.host.Swarm;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.BoundedMap;
import io.grapevine.network.wire.WireFields;
import io.grapevine.network.wire.WorkTypeAnswer;
import io.grapevine.network.wire.WorkTypeRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import tools.jackson.core.JacksonException;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Lists the work types of this peer and its workers. Announcements carry only the type names,
 * because they are broadcast to every peer. Descriptions and schemas are fetched from a worker when
 * a client requests the list. Thread-safe.
 */
public final class WorkTypeDirectory implements KnownWorkTypes {
  private static final int MAX_REMOTE_TYPES = 256;
  private static final int MAX_FRAME = 32 << 10;
  private static final int MAX_DESCRIPTION_LENGTH = 1_000;
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);
  private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(10);
  private static final JsonMapper JSON =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(32).build())
                  .build())
          .build();

  private final Swarm host;
  private final List<WorkTypeDescription> ownTypes;
  private final Supplier<List<KnownPeer>> peers;
  private final PeerPermissions permissions;
  private final Map<WorkType, Fetch> fetches = new BoundedMap<>(MAX_REMOTE_TYPES);

  private record Fetch(long startedNanos, CompletableFuture<WorkTypeDescription> description) {}

  /** Creates the directory, and registers the handler for requests from other peers. */
  public WorkTypeDirectory(
      Swarm host,
      List<WorkTypeDescription> ownTypes,
      Supplier<List<KnownPeer>> peers,
      PeerPermissions permissions,
      NetworkObserver observer) {
    this.permissions = permissions;
    this.host = host;
    this.ownTypes = ownTypes;
    this.peers = peers;
    var server = new FrameServer(MAX_FRAME, MAX_REMOTE_TYPES, ANSWER_LIMIT, observer, this::answer);
    host.register(new ProtocolBinding(Topics.WORK_TYPE_PROTOCOL, MAX_REMOTE_TYPES, server));
  }

  @Override
  public List<WorkTypeDescription> all() {
    SortedMap<WorkType, CompletableFuture<WorkTypeDescription>> all = new TreeMap<>();
    ownTypes.forEach(own -> all.put(own.type(), CompletableFuture.completedFuture(own)));
    int limit = all.size() + MAX_REMOTE_TYPES;
    for (KnownPeer peer : peers.get()) {
      for (WorkType type : peer.announcement().workTypes()) {
        if (all.size() < limit) {
          all.computeIfAbsent(type, _ -> describe(type, peer.announcement().peer()));
        }
      }
    }
    return all.values().stream().map(CompletableFuture::join).toList();
  }

  private synchronized CompletableFuture<WorkTypeDescription> describe(
      WorkType type, PeerId worker) {
    Fetch fetch = fetches.get(type);
    if (fetch == null || System.nanoTime() - fetch.startedNanos() > REFRESH_INTERVAL.toNanos()) {
      var known =
          fetch == null
              ? new WorkTypeDescription(type, "", "{}", "{}", null)
              : fetch.description().join();
      fetch =
          new Fetch(
              System.nanoTime(),
              CompletableFuture.supplyAsync(
                      () -> ask(worker, type).orElse(known), Thread::startVirtualThread)
                  .completeOnTimeout(known, ANSWER_LIMIT.toMillis(), TimeUnit.MILLISECONDS));
      fetches.put(type, fetch);
    }
    return fetch.description();
  }

  private Optional<WorkTypeDescription> ask(PeerId worker, WorkType type) {
    try (Stream stream = host.open(worker, List.of(Topics.WORK_TYPE_PROTOCOL), ANSWER_LIMIT)) {
      stream.readTimeout(ANSWER_LIMIT);
      WireFields.send(stream.output(), WorkTypeRequest.newBuilder().setWorkType(type.name()));
      WorkTypeAnswer answer = WireFields.read(stream.input(), WorkTypeAnswer.parser(), MAX_FRAME);
      return Optional.of(
          new WorkTypeDescription(
              type,
              WellFormedText.shortened(answer.getDescription(), MAX_DESCRIPTION_LENGTH),
              schemaIn(answer.getPayloadSchema()),
              schemaIn(answer.getResultSchema()),
              parse(answer.getExample()).map(JsonNode::toString).orElse(null)));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String schemaIn(String text) {
    return parse(text).filter(JsonNode::isObject).map(JsonNode::toString).orElse("{}");
  }

  private static Optional<JsonNode> parse(String text) {
    try {
      return JSON.readTree(text)
          .asOptional()
          .filter(it -> WellFormedText.isWellFormed(it.toString()));
    } catch (JacksonException _) {
      return Optional.empty();
    }
  }

  private WorkTypeAnswer answer(byte[] frame, PeerId peer) throws IOException {
    String name = WireFields.parse(WorkTypeRequest.parser(), frame).getWorkType();
    WorkTypeDescription own =
        ownTypes.stream()
            .filter(it -> it.type().name().equals(name) && permissions.mayDo(peer, it.type()))
            .findAny()
            .orElseThrow(() -> new IOException("this peer has no such work type"));
    var brief =
        WorkTypeAnswer.newBuilder()
            .setDescription(WellFormedText.shortened(own.description(), MAX_DESCRIPTION_LENGTH))
            .build();
    var withPayload =
        brief.toBuilder()
            .setPayloadSchema(own.payloadSchema())
            .setExample(Objects.requireNonNullElse(own.example(), ""))
            .build();
    var whole = withPayload.toBuilder().setResultSchema(own.resultSchema()).build();
    return List.of(whole, withPayload).stream()
        .filter(it -> it.getSerializedSize() <= MAX_FRAME)
        .findFirst()
        .orElse(brief);
  }
}
