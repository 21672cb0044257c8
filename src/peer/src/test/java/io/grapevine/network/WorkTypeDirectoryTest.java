package io.grapevine.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.KnownPeer;
import io.grapevine.coordination.directory.WorkTypeDescription;
import io.grapevine.job.WorkType;
import io.grapevine.job.selection.Attributes;
import io.grapevine.network.wire.WorkTypeAnswer;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A requester asks a hostile worker about its work types. */
class WorkTypeDirectoryTest {
  private final RawPeer requester = new RawPeer();
  private final RawPeer worker = new RawPeer();

  WorkTypeDirectoryTest() throws IOException {}

  @AfterEach
  void stop() {
    requester.close();
    worker.close();
  }

  static List<String> badSchemas() {
    return List.of(
        "", "{", "[]", "{} {}", "{\"a\":\"\\ud800\"}", "{\"a\":".repeat(40) + 1 + "}".repeat(40));
  }

  @ParameterizedTest
  @MethodSource("badSchemas")
  void badSchemaIsLeftOutAndALongDescriptionIsCut(String schema) throws IOException {
    answer(
        WorkTypeAnswer.newBuilder()
            .setDescription("x".repeat(5_000))
            .setPayloadSchema(schema)
            .setResultSchema(schema)
            .setExample("}"));

    WorkTypeDescription type = list(1).getFirst();

    assertThat(type.description()).hasSize(1_000);
    assertThat(type.payloadSchema()).isEqualTo("{}");
    assertThat(type.resultSchema()).isEqualTo("{}");
    assertThat(type.example()).isNull();
  }

  @Test
  void oversizedAnswerLeavesOnlyTheName() throws IOException {
    answer(WorkTypeAnswer.newBuilder().setDescription("x".repeat(40_000)));

    assertThat(list(1))
        .containsExactly(new WorkTypeDescription(new WorkType("type-0"), "", "{}", "{}", null));
  }

  @ParameterizedTest
  @CsvSource({"10000, true, true", "20000, true, false", "40000, false, false"})
  void answerThatIsTooLargeLosesTheSchemaOfItsResultFirst(
      int size, boolean hasPayload, boolean hasResult) throws IOException {
    String schema = "{\"title\":\"%s\"}".formatted("x".repeat(size));
    var own = new WorkTypeDescription(new WorkType("type-0"), "", schema, schema, null);
    var _ =
        new WorkTypeDirectory(
            worker.host, List.of(own), List::of, Networks.NO_RESTRICTIONS, NetworkObserver.NONE);

    WorkTypeDescription type = list(1).getFirst();

    assertThat(type.payloadSchema()).isEqualTo(hasPayload ? schema : "{}");
    assertThat(type.resultSchema()).isEqualTo(hasResult ? schema : "{}");
  }

  @Test
  void silentWorkersAddABoundedNumberOfNames() throws IOException {
    worker.serve(Topics.WORK_TYPE_PROTOCOL, stream -> stream.input().readAllBytes());

    assertThat(list(300)).hasSize(256);
  }

  private void answer(WorkTypeAnswer.Builder answer) {
    worker.serve(
        Topics.WORK_TYPE_PROTOCOL,
        new FrameServer(
            100, 100, OutgoingFixture.PATIENT, NetworkObserver.NONE, (_, _) -> answer.build()));
  }

  private List<WorkTypeDescription> list(int types) throws IOException {
    requester.host.connect(worker.id(), worker.host.addresses(), OutgoingFixture.PATIENT);
    List<KnownPeer> peers =
        IntStream.range(0, types)
            .mapToObj(number -> new TreeSet<>(Set.of(new WorkType("type-" + number))))
            .map(
                names ->
                    JobSamples.announcement(worker.id(), "", names, null, "1", Attributes.NONE))
            .map(announcement -> new KnownPeer(announcement, Instant.EPOCH, false))
            .toList();
    return new WorkTypeDirectory(
            requester.host, List.of(), () -> peers, Networks.NO_RESTRICTIONS, NetworkObserver.NONE)
        .all();
  }
}
