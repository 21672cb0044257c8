package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.NetworkSnapshot;
import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.job.AttemptId;
import io.grapevine.job.Content;
import io.grapevine.job.Job;
import io.grapevine.job.Quarantine;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.message.OutcomeEnvelope;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeCoordinationService.Peers;
import io.grapevine.testing.JobSamples;
import io.grapevine.testing.JobStories;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

class NetworkResourcesTest extends RestTest {

  @Test
  void workTypesHaveTheirSchemasUnchanged() throws Exception {
    assertThat(get("/api/v1/work-types").body())
        .isEqualTo(
            "{\"items\":[{\"name\":\"echo\",\"description\":\"Returns its payload.\","
                + "\"payloadSchema\":{\"type\": [\"object\", \"string\"], \"maxProperties\": 1.50},"
                + "\"example\":{\"greeting\": \"hello\"}}],\"nextCursor\":null}");
  }

  @Test
  void workersHaveTheirLoad() throws Exception {
    service.names().heard(Peers.numbered(1), "gpu-box", null);
    service.know(peer(1, true, "echo", "http"));
    service.know(
        new KnownPeer(
            JobSamples.announcement(
                Peers.numbered(2), "", new TreeSet<>(), null, "1.0", Attributes.NONE),
            JobStories.NOW,
            false));

    JsonNode items = json(get("/api/v1/workers")).path("items");

    assertThat(items).hasSize(2);
    assertThat(items.path(0).toString())
        .isEqualTo(
            ("{\"peerId\":\"%s\",\"name\":\"gpu-box\",\"workTypes\":[\"echo\",\"http\"],\"obstacles\":{},\"failing\":[],"
                 + "\"codeVersion\":null,\"reloadFailure\":null,\"attributes\":{\"cpus\":\"8\"},\"load\":{\"running\":1,"
                 + "\"reserved\":0,\"slots\":4,\"cpu\":0.5,\"memory\":0.25},"
                 + "\"lastSeen\":\"2026-03-01T12:00:00Z\",\"version\":\"1.0\",\"capabilities\":[],\"self\":true,\"reach\":null}")
                .formatted(Peers.numbered(1)));
    assertThat(items.path(1).path("load").isNull()).isTrue();
  }

  @Test
  void workerShowsItsCodeVersionAndItsFailedReload() throws Exception {
    var code = new Announcement.Code("v1", "It raised SyntaxError.");
    service.know(
        new KnownPeer(
            JobSamples.withCode(
                JobSamples.announcement(
                    Peers.numbered(2), "", new TreeSet<>(), null, "1.0", Attributes.NONE),
                code),
            JobStories.NOW,
            false));

    JsonNode worker = json(get("/api/v1/workers")).at("/items/0");

    assertThat(worker.path("codeVersion").asString()).isEqualTo("v1");
    assertThat(worker.path("reloadFailure").asString()).isEqualTo("It raised SyntaxError.");
  }

  @Test
  void workerInQuarantineNamesTheTypeAndItsLastError() throws Exception {
    service.know(peer(1, true, "echo"));
    service.know(peer(2, false, "echo"));
    Job job = service.given("echo", "1", Map.of());
    service.quarantine(new Quarantine(Peers.numbered(2), job.spec().type(), job.id(), "no codec"));

    assertThat(json(get("/api/v1/workers")).findValues("failing"))
        .map(JsonNode::toString)
        .containsExactly(
            "[]",
            "[{\"type\":\"echo\",\"lastJob\":\"%s\",\"lastError\":\"no codec\"}]"
                .formatted(job.id()));
  }

  @Test
  void workersAreFilteredAndPaged() throws Exception {
    service.know(peer(1, true, "echo"));
    service.know(peer(2, false, "http"));
    service.know(peer(3, false, "echo"));

    JsonNode first = json(get("/api/v1/workers?limit=1&type=echo"));
    String cursor = first.path("nextCursor").asString("");
    JsonNode second = json(get("/api/v1/workers?limit=1&type=echo&cursor=" + cursor));

    assertThat(first.at("/items/0/peerId").asString("")).isEqualTo(Peers.numbered(1).toString());
    assertThat(second.at("/items/0/peerId").asString("")).isEqualTo(Peers.numbered(3).toString());
    assertThat(second.path("nextCursor").isNull()).isTrue();
  }

  @Test
  void activityHasAnEntryForEachMinute() throws Exception {
    assertThat(json(get("/api/v1/activity")).path("items").toString())
        .isEqualTo(
            """
            [{"minute":"1970-01-01T00:00:00Z","waiting":3,"finished":5,"started":2,"waited":"PT1S"}]\
            """);
  }

  @Test
  void networkHasConnectionsAndTopics() throws Exception {
    String address = "/ip4/127.0.0.1/tcp/4001/p2p/" + Peers.SELF;
    service.connect(
        new NetworkSnapshot(
            Peers.SELF,
            List.of(address),
            List.of(
                new NetworkSnapshot.Connection(
                    Peers.numbered(1), "/ip4/127.0.0.1/tcp/9", true, "grapevine/1")),
            List.of(
                new NetworkSnapshot.Topic(
                    "/grapevine/1/outcomes",
                    List.of(Peers.numbered(1), Peers.numbered(2)),
                    List.of(Peers.numbered(1)))),
            Map.of()));

    JsonNode network = json(get("/api/v1/network"));

    assertThat(network.path("peerId").asString("")).isEqualTo(Peers.SELF.toString());
    assertThat(network.at("/addresses/0").asString("")).isEqualTo(address);
    assertThat(network.at("/connections/0").toString())
        .isEqualTo(
            ("{\"peerId\":\"%s\",\"name\":null,\"address\":\"/ip4/127.0.0.1/tcp/9\",\"outbound\":true,"
                 + "\"agent\":\"grapevine/1\"}")
                .formatted(Peers.numbered(1)));
    assertThat(network.at("/topics/0/subscribers")).hasSize(2);
    assertThat(network.at("/topics/0/mesh")).hasSize(1);
  }

  @Test
  void relayedWorkerIsListedWithItsRelay() throws Exception {
    service.know(peer(1, false, "echo"));
    PeerId worker = Peers.numbered(1);
    PeerId relay = Peers.numbered(9);
    var reach = new NetworkSnapshot.Reach(NetworkSnapshot.Way.RELAYED, relay, "Why.");
    service.connect(
        new NetworkSnapshot(Peers.SELF, List.of(), List.of(), List.of(), Map.of(worker, reach)));

    assertThat(json(get("/api/v1/workers")).at("/items/0/reach").toString())
        .isEqualTo(
            "{\"way\":\"RELAYED\",\"relay\":\"%s\",\"relayName\":null,\"detail\":\"Why.\"}"
                .formatted(relay));
  }

  @Test
  void outcomesAreListedLatestFirst() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    for (Job each :
        List.of(service.given("echo", "2", Map.of()), service.given("echo", "3", Map.of()), job)) {
      service.ledger().append(succeeded(each, 1), JobStories.NOW);
    }

    JsonNode first = json(get("/api/v1/outcomes?limit=2"));
    JsonNode second =
        json(get("/api/v1/outcomes?limit=2&cursor=" + first.path("nextCursor").asString("")));

    assertThat(first.at("/items/0/position").asInt(0)).isEqualTo(3);
    assertThat(second.at("/items/0/position").asInt(0)).isEqualTo(1);
    assertThat(second.path("nextCursor").isNull()).isTrue();
    JsonNode outcome = first.at("/items/0");
    assertThat(outcome.path("jobId").asString("")).isEqualTo(job.id().toString());
    assertThat(outcome.path("status").asString("")).isEqualTo("SUCCEEDED");
    assertThat(outcome.path("requester").asString("")).isEqualTo(Peers.SELF.toString());
    assertThat(outcome.path("worker").asString("")).isEqualTo(Peers.numbered(1).toString());
    assertThat(get("/api/v1/outcomes/envelopes/" + outcome.path("envelope")).body())
        .isEqualTo("abc");
    problem(get("/api/v1/outcomes/envelopes/4"), 404, "not-found", "Not found");
    assertThat(outcome.path("usage").toString())
        .isEqualTo("{\"runTime\":\"PT0.012S\",\"payloadSize\":1,\"resultSize\":2}");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/api/v1/outcomes?limit=0",
        "/api/v1/outcomes?cursor=x",
        "/api/v1/outcomes?cursor=b3g",
        "/api/v1/outcomes?status=DONE",
        "/api/v1/outcomes?status=QUEUED",
        "/api/v1/outcomes?since=yesterday",
        "/api/v1/outcomes/envelopes/x",
        "/api/v1/outcomes/totals",
        "/api/v1/outcomes/totals?by=everybody",
        "/api/v1/workers?cursor=dzE",
        "/api/v1/workers?limit=1001",
        "/api/v1/workers?type=A"
      })
  void wrongParametersAreRefused(String path) throws Exception {
    problem(get(path), 400, "invalid-request", "Invalid request");
  }

  @ParameterizedTest
  @ValueSource(strings = {"/api/v1/outcomes?worker=nobody", "/api/v1/jobs?worker=nobody"})
  void unknownNameOfAPeerIsNotFound(String path) throws Exception {
    problem(get(path), 404, "not-found", "Not found");
  }

  @Test
  void totalsHaveNoMoreRowsThanTheLimit() throws Exception {
    for (int worker = 1; worker <= 2; worker++) {
      service
          .ledger()
          .append(succeeded(service.given("echo", "1", Map.of()), worker), JobStories.NOW);
    }

    assertThat(json(get("/api/v1/outcomes/totals?by=worker")).path("items")).hasSize(2);
    assertThat(json(get("/api/v1/outcomes/totals?by=worker&limit=1")).path("items")).hasSize(1);
  }

  @Test
  void ledgerIsSummedUp() throws Exception {
    Job job = service.given("echo", "1", Map.of());
    service.ledger().append(succeeded(job, 1), JobStories.NOW);

    JsonNode byWorker = json(get("/api/v1/outcomes/totals?by=worker"));
    JsonNode byRequester = json(get("/api/v1/outcomes/totals?by=requester&limit=1"));

    assertThat(byWorker.at("/items/0").toString())
        .isEqualTo(
            "{\"peerId\":\"%s\",\"name\":null,\"jobs\":1,\"runTime\":\"PT0.012S\",\"payloadSize\":1,\"resultSize\":2}"
                .formatted(Peers.numbered(1)));
    assertThat(byRequester.at("/items/0/peerId").asString("")).isEqualTo(Peers.SELF.toString());
  }

  private static KnownPeer peer(int number, boolean self, String... types) {
    TreeSet<WorkType> workTypes = new TreeSet<>();
    for (String type : types) {
      workTypes.add(new WorkType(type));
    }
    return new KnownPeer(
        JobSamples.announcement(
            Peers.numbered(number),
            "",
            workTypes,
            new Load(1, 0, 4, 0.5, 0.25),
            "1.0",
            Attributes.of(Map.of("cpus", "8"))),
        JobStories.NOW,
        self);
  }

  private static OutcomeEnvelope succeeded(Job job, int worker) {
    return new OutcomeEnvelope(
        Bytes.wrap(new byte[] {'a', 'b', 'c'}),
        List.of(
            JobStories.succeeded(
                job,
                new AttemptId(job.id(), 1),
                worker,
                Content.of(Content.JSON, new byte[] {'{', '}'}))));
  }
}
