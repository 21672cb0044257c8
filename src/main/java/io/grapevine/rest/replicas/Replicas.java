package io.grapevine.rest.replicas;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.coordination.CoordinationService;
import io.grapevine.coordination.OtherRequesters.Replica;
import io.grapevine.coordination.PeerHttp;
import io.grapevine.coordination.PeerNames;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.limits.HeapBudget;
import io.grapevine.rest.access.Access;
import io.grapevine.rest.access.KeyProofs;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.stereotype.Component;
import tools.jackson.databind.json.JsonMapper;

/**
 * Repeats the {@code GET} of a client at the other replicas, all at once. A controller first calls
 * {@link #serve} with its path, and then adds its own data to what it gathers here.
 *
 * <p>A replica is missing if it is disconnected, needs more than five seconds, or sends an error, a
 * malformed answer or more than 8 MiB. A call that came from a replica is not passed on. Its answer
 * names all other replicas as missing, which is how a peer that has just started learns of replicas
 * that it has never met. Safe for use by many threads.
 */
@Component
public final class Replicas {
  private static final Logger LOG = LoggerFactory.getLogger(Replicas.class);

  /** The response header in which a replica identifies its database. */
  static final String DATABASE = "Grapevine-Database";

  static final int ANSWER_BYTES_MAX = 8 << 20;

  /** An answer is on the heap as bytes, as text and as items. */
  private static final int COPIES = 4;

  private final CoordinationService service;
  private final PeerHttp peers;
  private final Access access;
  private final Duration limit;

  /** What the other replicas have sent, and which of them have not. */
  public record Gathered<T>(List<T> items, Coverage coverage) {}

  private record Part<T>(T content, List<PeerId> others, String database) {}

  /** The call of a client, detached from its request, so that other threads can repeat it. */
  record Call(PeerId replica, String target, Map<String, String> headers) {}

  @Autowired
  Replicas(CoordinationService service, PeerHttp peers, Access access) {
    this(service, peers, access, Duration.ofSeconds(5));
  }

  /**
   * @param limit longest wait for the whole answer of a replica
   */
  Replicas(CoordinationService service, PeerHttp peers, Access access, Duration limit) {
    this.service = service;
    this.peers = peers;
    this.access = access;
    this.limit = limit;
  }

  /**
   * Lets replicas call {@code GET} on a path. Its controller then sees the client that the proof
   * shows, with the rights that this peer gives to its key.
   */
  public void serve(String path) {
    peers.serveList(path);
  }

  /**
   * Gathers the items of a list that each process keeps for itself.
   *
   * @param isValid an answer with an item that fails this test counts as missing
   */
  public <T> Gathered<T> ofProcesses(
      HttpServletRequest request, Class<T> type, Predicate<T> isValid) {
    return flat(gather(request, false, answer -> items(answer, type, isValid)));
  }

  /**
   * Gathers the items of a list that is kept in the database, once for each other database.
   *
   * @param isValid an answer with an item that fails this test counts as missing
   */
  public <T> Gathered<T> ofDatabases(
      HttpServletRequest request,
      HttpServletResponse response,
      Class<T> type,
      Predicate<T> isValid) {
    if (Access.isForwarded(request)) {
      response.setHeader(DATABASE, service.others().databaseId());
    }
    return flat(gather(request, true, answer -> items(answer, type, isValid)));
  }

  private static <T> List<T> items(ReplicaAnswer answer, Class<T> type, Predicate<T> isValid) {
    List<T> items =
        answer.items().stream().map(item -> JsonMapper.shared().readValue(item, type)).toList();
    ReplicaAnswer.require(items.stream().allMatch(isValid), "an item is invalid");
    return items;
  }

  private static <T> Gathered<T> flat(Gathered<List<T>> lists) {
    return new Gathered<>(lists.items().stream().flatMap(List::stream).toList(), lists.coverage());
  }

  /**
   * Asks the replicas, and returns one item for each answer.
   *
   * @param perDatabase whether replicas on the same database have the same answer
   * @param reader throws a {@link RuntimeException} if an answer is invalid
   */
  <T> Gathered<T> gather(
      HttpServletRequest request, boolean perDatabase, Function<ReplicaAnswer, T> reader) {
    Set<PeerId> expected = new HashSet<>();
    Set<PeerId> covered = new HashSet<>(Set.of(names().self()));
    Map<PeerId, CompletableFuture<Part<T>>> calls = new LinkedHashMap<>();
    for (Replica replica : of(request)) {
      expected.add(replica.peer());
      if (perDatabase && replica.sharesDatabase()) {
        covered.add(replica.peer());
      } else if (replica.isConnected() && !Access.isForwarded(request)) {
        calls.put(replica.peer(), ask(call(replica.peer(), request), reader));
      }
    }
    List<T> contents = new ArrayList<>();
    Set<String> databases = new HashSet<>();
    calls.forEach(
        (peer, call) -> {
          try {
            Part<T> part = call.join();
            covered.add(peer);
            expected.addAll(part.others());
            if (!perDatabase || databases.add(part.database())) {
              contents.add(part.content());
            }
          } catch (CompletionException failed) {
            LOG.debug("Replica {} did not answer for a list", peer, failed.getCause());
          }
        });
    expected.removeAll(covered);
    return new Gathered<>(contents, Coverage.without(expected, names()));
  }

  private <T> CompletableFuture<Part<T>> ask(Call call, Function<ReplicaAnswer, T> reader) {
    CompletableFuture<Part<T>> part =
        new CompletableFuture<Part<T>>().orTimeout(limit.toNanos(), TimeUnit.NANOSECONDS);
    Thread.startVirtualThread(
        () -> {
          try (PeerHttp.Response response =
                  send(call, Map.of(HttpHeaders.ACCEPT, MediaType.APPLICATION_JSON_VALUE));
              HeapBudget.Reserved memory = HeapBudget.PARSING.reserve(0)) {
            // Closing the response ends a read that outlasts the limit.
            var _ =
                part.whenCompleteAsync((_, _) -> response.end().run(), Thread::startVirtualThread);
            ReplicaAnswer answer = ReplicaAnswer.parse(read(response.body(), memory));
            String database = response.headers().getOrDefault(DATABASE, call.replica().toString());
            part.complete(new Part<>(reader.apply(answer), answer.others(), database));
          } catch (IOException | RuntimeException failed) {
            part.completeExceptionally(failed);
          }
        });
    return part;
  }

  private static String read(InputStream body, HeapBudget.Reserved memory) throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    byte[] piece = new byte[16 << 10];
    for (int count = body.read(piece); count >= 0; count = body.read(piece)) {
      long size = (long) all.size() + count;
      if (size > ANSWER_BYTES_MAX || !memory.tryGrowTo(COPIES * size)) {
        throw new IOException("the answer is too large");
      }
      all.write(piece, 0, count);
    }
    return all.toString(UTF_8);
  }

  /** The replicas for the client of a request, as this peer knows them now. */
  List<Replica> of(HttpServletRequest request) {
    return service.others().replicas(ClientProofs.secrets(access, request));
  }

  /**
   * The request as a call for one replica. Its proof holds for this path and this pair of peers.
   */
  Call call(PeerId replica, HttpServletRequest request) {
    String path = request.getServletPath();
    String query = request.getQueryString();
    return new Call(
        replica,
        query == null ? path : path + "?" + query,
        ClientProofs.headers(access, new KeyProofs(replica, names().self(), path), request));
  }

  /**
   * Sends a call, and waits for the head of the response.
   *
   * @throws IOException also if the status is not 200
   */
  PeerHttp.Response send(Call call, Map<String, String> moreHeaders) throws IOException {
    Map<String, String> headers = new HashMap<>(call.headers());
    headers.putAll(moreHeaders);
    PeerHttp.Response response = peers.call(call.replica(), "GET", call.target(), headers, limit);
    if (response.status() != HttpServletResponse.SC_OK) {
      response.close();
      throw new IOException("the replica answered with the status " + response.status());
    }
    return response;
  }

  PeerNames names() {
    return service.names();
  }

  Duration limit() {
    return limit;
  }
}
