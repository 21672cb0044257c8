package io.grapevine.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.job.data.Digest;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.libp2p.pnet.PreSharedKey;
import io.grapevine.membership.Invitation;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

class ClientCommandsTest {
  private static final String EVIL = Peers.numbered(1).toString();
  private static final String JOB = "0190f3a2-7b1c-7000-8000-000000000001";
  private static final String HOSTILE = "a\033[2J\233b";
  private static final String SECOND = Peers.numbered(2).toString();

  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final List<String> credentials = new CopyOnWriteArrayList<>();
  private final List<String> mediaTypes = new CopyOnWriteArrayList<>();
  private final List<String> dispositions = new CopyOnWriteArrayList<>();
  private final List<String> requestBodies = new CopyOnWriteArrayList<>();
  private final Path home;
  private final FakeTerminal user;
  private final HttpServer peer;
  private final String url;

  ClientCommandsTest(@TempDir Path home) throws IOException {
    this.home = home;
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.start();
    url = "http://127.0.0.1:" + peer.getAddress().getPort();
    user = new FakeTerminal(home);
    user.environment.putAll(Map.of("GRAPEVINE_URL", url, "GRAPEVINE_KEY", "remote"));
  }

  @AfterEach
  void stop() {
    peer.stop(0);
  }

  @Test
  void localKeyIsNeverSentAndTheLocalTokenIsSentOnlyWhileItsPeerRuns() throws Exception {
    members();
    try (var _ = AddressFile.publish(keysIn("a"), url, "token")) {
      user.run("members");
      user.environment.remove("GRAPEVINE_URL");
      user.run("members");
    }

    assertThat(user.run("members")).isOne();
    assertThat(user.err()).contains("is not running");
    assertThat(credentials).containsExactly("Bearer remote", "Bearer token");
  }

  @Test
  void commandPrefersThePeerOfTheCurrentFolderToTheLastStartedOneEvenIfItIsStopped()
      throws Exception {
    members();
    user.environment.remove("GRAPEVINE_URL");
    try (var _ = AddressFile.publish(keysIn("a"), url, "token")) {
      user.run("serve");
      user.folder = home;
      assertThat(user.run("members")).isZero();

      var _ = keysIn("b");
      assertThat(user.run("members")).isOne();
    }
  }

  @Test
  void addressIsNotWrittenWhereOtherUsersCanPlantALink() throws IOException {
    Files.setPosixFilePermissions(home, PosixFilePermissions.fromString("rwxrwxrwx"));

    assertThatThrownBy(() -> AddressFile.publish(home.resolve("access.key"), url, null))
        .hasMessageContaining("Other users may write");
  }

  @ParameterizedTest
  @CsvSource({
    "GRAPEVINE_URL, http://nas:99999, is not a URL",
    "GRAPEVINE_URL, http://[nas, is not a URL",
    "GRAPEVINE_KEY, 'secret\nHost: other', contains a non-printable"
  })
  void malformedVariableIsNamedButNotShown(String name, String value, String error) {
    user.environment.put(name, value);

    assertThat(user.run("members")).isOne();
    assertThat(user.err()).contains(name + " " + error).doesNotContain("secret");
  }

  @ParameterizedTest
  @CsvSource({"403, .*status 403. No.", "409, No.", "401, .*GRAPEVINE_KEY."})
  void refusalIsExplained(int status, String expected) {
    answer(status, Map.of("detail", "No."));

    assertThat(user.run("members")).isOne();
    assertThat(user.err().strip()).matches(expected);
  }

  @Test
  void removeMatchesAPeerIdBeforeAMemberNameThatEqualsIt() {
    members(Map.of("peerId", EVIL, "name", SECOND), Map.of("peerId", SECOND, "name", EVIL));

    assertThat(user.run("remove", EVIL)).isZero();
    assertThat(calls).contains("DELETE /api/v1/network/members/" + EVIL);
  }

  @Test
  void removalListsTheMachinesThatTheRemovedOneInvited() {
    members(
        Map.of("peerId", EVIL, "name", "laptop"),
        Map.of("peerId", SECOND, "name", "printer", "invitedBy", EVIL));

    assertThat(user.run("remove", "laptop")).isZero();
    assertThat(user.out()).containsSubsequence("laptop", EVIL, "invited", "printer", SECOND);
  }

  @ParameterizedTest
  @CsvSource({"invite", "invite --member render", "invite --pool gpus", "allow box"})
  void commandWithoutAClearChoiceOfRightsExplainsItAndCallsNothing(String line) {
    members();

    assertThat(user.run(line.split(" "))).isEqualTo(2);
    assertThat(user.err()).contains("--member");
    assertThat(calls).isEmpty();
  }

  @Test
  void hostileNameIsHarmlessInATableAndIntactInJson() {
    String name = "a\033[2J\n\233" + Character.toString(0x202e);
    members(Map.of("name", name));

    user.run("members");
    assertThat(user.out()).hasLineCount(2).contains("a?[2J???");
    user.run("members", "--json");
    assertThat(user.out().strip()).matches("[ -~]+");
    assertThat(JsonMapper.shared().readTree(user.out()).at("/0/name").asString()).isEqualTo(name);
  }

  @ParameterizedTest
  @CsvSource({"/ip4/192.168.1.2, true", "/ip4/8.8.8.8, false", "/dns4/a.example, false"})
  void inviteAsksForAPublicAddressOnlyForPrivateAddresses(String host, boolean mentions)
      throws Exception {
    String line = invitation(host);
    answer(201, Map.of("line", line));

    assertThat(user.run("invite", "render")).isZero();
    assertThat(user.out().strip()).isEqualTo(line);
    assertThat(user.err().contains("only private addresses")).isEqualTo(mentions);
  }

  @ParameterizedTest
  @CsvSource({
    "invite render, false, may not split jobs",
    "invite --children render, true, payloads of its choice",
    "allow box render, false, may not split jobs",
    "allow box --children render, true, payloads of its choice"
  })
  void permissionToCreateChildJobsIsSentAndExplained(String command, boolean isGiven, String note)
      throws Exception {
    var box = Map.of("peerId", SECOND, "name", "box");
    answer(200, Map.of("line", invitation("/ip4/8.8.8.8"), "items", List.of(box)));

    assertThat(run(command)).isZero();

    assertThat(requestBodies.getLast().contains("\"children\":true")).isEqualTo(isGiven);
    assertThat(user.err()).contains(note);
  }

  @Test
  void membersCommandShowsWhichWorkersMayCreateChildJobs() {
    members(Map.of("types", List.of("scan"), "children", true), Map.of("types", List.of("merge")));

    assertThat(run("members")).isZero();

    assertThat(user.out()).contains("worker for scan with children").containsOnlyOnce("children");
  }

  @ParameterizedTest
  @CsvSource({"OK, 0", "WARNING, 1", "ERROR, 1"})
  void doctorFailsIfItFindsAProblem(String severity, int exitCode) {
    answer(200, Map.of("findings", List.of(Map.of("severity", severity))));

    assertThat(user.run("doctor")).isEqualTo(exitCode);
    assertThat(user.out()).startsWith(severity);
  }

  @ParameterizedTest
  @CsvSource({
    "jobs, 0",
    "queues, 0",
    "show ID, 0",
    "logs -f ID, 0",
    "result ID, 1",
    "submit x --wait, 1"
  })
  void hostileTextOfAFailedJobIsHarmless(String command, int exitCode) {
    answer(
        200,
        Map.of(
            "id",
            JOB,
            "finishedAt",
            "2030-01-01T00:00:00Z",
            "error",
            HOSTILE,
            "failure",
            Map.of("detail", HOSTILE),
            "attempts",
            List.of(Map.of("stackTrace", HOSTILE)),
            "items",
            List.of(Map.of("type", HOSTILE, "error", HOSTILE))));
    answer("/api/v1/jobs/" + JOB + "/log", 200, _ -> HOSTILE);

    assertThat(run(command)).isEqualTo(exitCode);

    assertThat(exitCode == 0 ? user.out() : user.err())
        .contains("a?[2J?b")
        .doesNotContain("\033", "\233");
    assertThat(exitCode == 0 ? user.err() : user.out()).isEmpty();
  }

  @Test
  void resultIsIntactInAPipeAndHarmlessOnATerminal() {
    answer(200, Map.of());
    answer("/api/v1/jobs/" + JOB + "/result", 200, _ -> HOSTILE);

    assertThat(run("result ID")).isZero();
    assertThat(user.out()).isEqualTo(HOSTILE);

    user.isInteractive = true;
    run("result ID");
    assertThat(user.out().strip()).isEqualTo("a?[2J?b");
  }

  @ParameterizedTest
  @CsvSource({"jobs, 0", "cancel, 1", "retry, 1", "release, 1", "delete, 1"})
  void commandWithAFilterContinuesAfterAnEmptyPageAndASkippedJob(String command, int exitCode) {
    answer(
        "/",
        200,
        uri ->
            uri.getQuery().endsWith("&cursor=next")
                ? Map.of("items", List.of(Map.of("id", JOB)))
                : Map.of("nextCursor", "next", "skipped", List.of(Map.of("detail", "No."))));

    assertThat(run(command + " --error a&b")).isEqualTo(exitCode);

    assertThat(user.out()).contains(JOB);
    assertThat(calls).hasSize(2).allMatch(call -> call.contains("error=a%26b"));
  }

  @Test
  void releasePrintsTheReleasedRetryAndContinuesAfterARefusal() {
    String retry = JOB.replace("0001", "0002");
    String running = JOB.replace("0001", "0003");
    answer(200, Map.of());
    answer("/api/v1/jobs/" + JOB, 200, _ -> Map.of("retriedBy", retry));
    answer("/api/v1/jobs/" + running + "/release", 409, _ -> Map.of("detail", "It is running."));

    assertThat(run("release " + running + " ID")).isOne();

    assertThat(user.out().lines()).containsExactly(retry);
    assertThat(user.err()).contains(running + ": ", "It is running.");
  }

  @Test
  void releaseSendsItsFilterToThePeer() {
    answer(200, Map.of("items", List.of(Map.of("id", JOB))));

    assertThat(run("release --type unzip")).isZero();

    assertThat(calls).containsExactly("POST /api/v1/jobs/release?type=unzip");
    assertThat(user.out().lines()).containsExactly(JOB);
  }

  @Test
  void jobsStopsAtItsLimitAndSaysSo() {
    answer(200, Map.of("items", List.of(Map.of("id", JOB)), "nextCursor", "next"));

    assertThat(run("jobs -n 2 --json")).isZero();

    assertThat(JsonMapper.shared().readTree(user.out())).hasSize(2);
    assertThat(user.err()).contains("--limit");
  }

  @Test
  void submitPassesOnEachValueOfARepeatedOption() {
    answer(202, Map.of("id", JOB));

    assertThat(run("submit x 1 -o label=a=1 -o label=b=2")).isZero();

    assertThat(calls).containsExactly("POST /api/v1/queues/x/jobs?label=a%3D1&label=b%3D2");
    assertThat(user.out().strip()).isEqualTo(JOB);
  }

  @ParameterizedTest
  @CsvSource({
    "a.blend, application/octet-stream, true",
    "a.tar.gz, application/gzip, true",
    "a.v2.json, application/json, false",
    "a+*.pdf, application/pdf, true",
    "a, application/octet-stream, true"
  })
  void submitSendsTheNameOfAFileUnlessItIsJson(String name, String mediaType, boolean isNamed)
      throws Exception {
    answer(202, Map.of("id", JOB));
    Files.writeString(home.resolve(name), "1");

    assertThat(run("submit x @" + name)).isZero();

    assertThat(mediaTypes).containsExactly(mediaType);
    assertThat(dispositions)
        .map(it -> URLDecoder.decode(it, UTF_8))
        .isEqualTo(isNamed ? List.of("attachment; filename*=UTF-8''" + name) : List.of());
  }

  @Test
  void showSaysThatTheFilesOfAResultAreGone() {
    var files = List.of(Map.of("place", "/0"));
    answer(
        200,
        Map.of(
            "result",
            Map.of("size", 9, "mediaType", "application/json", "files", files, "gone", true)));

    assertThat(run("show " + JOB)).isZero();
    assertThat(user.out()).contains("9 bytes of application/json with files", "deleted");
  }

  @ParameterizedTest
  @CsvSource({
    "release",
    "delete",
    "cancel ID --type x",
    "delete --dead --status succeeded",
    "retry --dead -o maxAttempts=2",
    "show ../x",
    "submit X",
    "submit x text",
    "submit x @missing",
    "submit x a=@missing",
    "submit x a=1 2",
    "submit x 1 2",
    "submit x a\"b=1",
    "submit x --save out"
  })
  void wrongUsageCallsNoPeer(String command) {
    answer(200, Map.of());

    assertThat(run(command)).isEqualTo(2);
    assertThat(calls).isEmpty();
    assertThat(user.err()).doesNotContain("Exception");
  }

  @Test
  void showNamesUnstartedAwardsAndALostWorker() {
    var declined = Map.of("number", 1, "workerName", "full", "end", "DECLINED");
    var lost = Map.of("number", 1, "workerName", "dead", "contact", "LOST");
    answer(200, Map.of("waitsFor", "silent since noon", "attempts", List.of(declined, lost)));

    assertThat(run("show ID")).isZero();
    assertThat(user.out())
        .contains("silent since noon", "Not started DECLINED on full", "Attempt 1   LOST on dead");
  }

  @Test
  void workersNamesTheObstacleOfAWorker() {
    var worker = Map.of("load", Map.of(), "obstacles", Map.of("echo", "its disk is full"));
    answer(200, Map.of("items", List.of(worker)));

    assertThat(run("workers")).isZero();
    assertThat(user.out()).contains("echo (unable: its disk is full)");
  }

  @Test
  void workersNamesTheLastErrorOfAFailingTypeOrElseItsJob() {
    var failing =
        List.of(
            Map.of("type", "a", "lastError", "no\n codec"), Map.of("type", "b", "lastJob", JOB));
    var worker = Map.of("load", Map.of(), "workTypes", List.of("a", "b"), "failing", failing);
    answer(200, Map.of("items", List.of(worker)));

    assertThat(run("workers")).isZero();

    assertThat(user.out())
        .contains("a (keeps failing, gets only trial jobs: no codec)", "jobs: job " + JOB);
  }

  @ParameterizedTest
  @CsvSource({
    "show ID, GET /api/v1/jobs/NEW",
    "result ID, GET /api/v1/jobs/NEW/result",
    "logs ID, GET /api/v1/jobs/NEW/log?follow=false",
    "cancel ID, POST /api/v1/jobs/NEW/cancel",
    "retry ID -o attemptTimeout=2h, POST /api/v1/jobs/NEW/retry?attemptTimeout=2h",
    "release ID, POST /api/v1/jobs/NEW/release",
    "jobs --parent ID, GET /api/v1/jobs?limit=200&parent=NEW",
    "delete ID, DELETE /api/v1/jobs/ID"
  })
  void commandFollowsAnIdToItsRetryUnlessItDeletes(String command, String lastCall) {
    String retry = JOB.replace("0001", "0002");
    answer(200, Map.of());
    answer("/api/v1/jobs/" + JOB, 200, _ -> Map.of("retriedBy", retry));

    assertThat(run(command)).isZero();
    assertThat(calls).endsWith(lastCall.replace("NEW", retry).replace("ID", JOB));
  }

  @ParameterizedTest
  @CsvSource({"retry, false", "release, true", "delete, true", "jobs, true"})
  void deadOptionFiltersByStatusInAllCommandsExceptRetry(String command, boolean namesStatuses) {
    answer(200, Map.of("items", List.of(Map.of("id", JOB))));

    assertThat(run(command + " --dead")).isZero();

    assertThat(calls.getFirst()).contains("retried=false");
    assertThat(calls.getFirst().contains("status=")).isEqualTo(namesStatuses);
  }

  @ParameterizedTest
  @CsvSource({"0001, true", "0000, true", "0009, false"})
  void retryPointsOutTheCancelledSuccessorsOfAnyJobOfItsSeries(String idEnd, boolean isNoted) {
    String predecessor = JOB.replaceFirst("0001$", idEnd);
    String first = JOB.replaceFirst("0001$", "0000");
    answer(
        "/",
        200,
        uri ->
            Objects.toString(uri.getQuery()).endsWith("after=" + predecessor)
                ? "{\"items\": [{}]}"
                : "{}");
    answer(
        "/api/v1/jobs/" + JOB,
        200,
        uri -> Map.of("retryOf", uri.getPath().endsWith("/retry") ? JOB : first));

    assertThat(run("retry ID")).isZero();

    assertThat(user.err().contains("grapevine retry --dead")).isEqualTo(isNoted);
  }

  @Test
  void retrySucceedsAlthoughTheSearchForSuccessorsFails() {
    String retry = JOB.replaceFirst("0001$", "0002");
    answer(500, Map.of());
    answer("/api/v1/jobs/" + JOB, 200, _ -> Map.of("id", retry, "retryOf", JOB));

    assertThat(run("retry ID")).isZero();

    assertThat(calls.getLast()).endsWith("after=" + JOB);
    assertThat(user.out()).contains(retry);
  }

  @Test
  void showNamesTheParentAndCountsTheChildren() {
    var children = Map.of("total", 9, "succeeded", 3, "failed", 2, "running", 1);
    answer(200, Map.of("id", JOB, "parent", "root", "children", children));

    assertThat(run("show ID")).isZero();
    assertThat(user.out())
        .contains(
            "Parent      root", "9, of which 3 succeeded, 2 failed, 1 running", "--parent " + JOB);
  }

  @Test
  void submitSendsFieldsAsAFormAndRefersToALargeFileThatThePeerHas() throws IOException {
    String known = "k".repeat(70_000);
    String fresh = "f".repeat(70_000);
    Files.writeString(home.resolve("known"), known);
    Files.writeString(home.resolve("fresh"), fresh);
    Files.writeString(home.resolve("em\"pty.txt"), "");
    answer(202, Map.of("id", JOB));
    answer(
        "/api/v1/files/missing",
        200,
        _ -> requestBodies.getLast().replace('"' + digest(known) + '"', ""));

    assertThat(run("submit x v=@known v=@fresh e=@em\"pty.txt text=a=@b")).isZero();

    assertThat(calls).hasSize(3);
    String boundary = mediaTypes.getLast().replace("multipart/form-data; boundary=", "");
    assertThat(requestBodies.getLast().replace(boundary, "B").replace(fresh, "FRESH"))
        .isEqualTo(
            """
            --B
            Content-Disposition: form-data; name="v"; filename="known"
            Content-Type: application/octet-stream
            Grapevine-Digest: %s


            --B
            Content-Disposition: form-data; name="v"; filename="fresh"
            Content-Type: application/octet-stream

            FRESH
            --B
            Content-Disposition: form-data; name="e"; filename="em_pty.txt"
            Content-Type: text/plain


            --B
            Content-Disposition: form-data; name="text"

            a=@b
            --B--
            """
                .formatted(digest(known))
                .replace("\n", "\r\n"));
  }

  @ParameterizedTest
  @CsvSource({"submit x @big", "result ID", "result ID --save out"})
  void progressBarIsDrawnOnlyOnATerminal(String command) throws IOException {
    String big = "x".repeat(1_000_000);
    Files.writeString(home.resolve("big"), big);
    answer(200, Map.of("id", JOB, "result", Map.of("size", big.length(), "digest", digest(big))));
    answer("/api/v1/jobs/" + JOB + "/result", 200, _ -> big);

    assertThat(run(command)).isZero();
    assertThat(user.err()).isEmpty();
    user.showsProgress = true;
    assertThat(run(command)).isZero();
    assertThat(user.err()).endsWith("#] 100% of 1 MB\r\033[K");
  }

  @ParameterizedTest
  @CsvSource({"result ID", "submit x --wait"})
  void saveKeepsAllFilesInsideItsFolderAndOverwritesNothing(String command) throws IOException {
    var file = Map.of("place", "/0", "name", "../a.txt", "digest", digest("new"));
    answer(200, Map.of("id", JOB, "finishedAt", "", "result", Map.of("files", List.of(file))));
    answer("/api/v1/jobs/" + JOB + "/result", 200, _ -> Map.of("files", List.of(file, file)));
    answer("/api/v1/jobs/" + JOB + "/files/" + digest("new"), 200, _ -> "new");
    Path out = Files.createDirectory(home.resolve("out"));
    Files.writeString(out.resolve("a.txt"), "old");
    Files.createSymbolicLink(out.resolve("a-2.txt"), home.resolve("outside"));

    assertThat(run(command)).isZero();
    assertThat(user.err()).contains("--save DIR");
    assertThat(run(command + " --save out")).isZero();

    assertThat(user.out().lines()).containsExactly("out/a-3.txt", "out/a-4.txt");
    assertThat(out.resolve("a.txt")).hasContent("old");
    assertThat(out.resolve("a-4.txt")).hasContent("new");
    assertThat(home.toFile().list()).containsExactly("out");
  }

  @Test
  void saveAvoidsNameCollisionsOfRelatedFilesWithASubfolderInsteadOfRenaming() {
    var files =
        Stream.of("a.m3u8", "a.ts")
            .map(it -> Map.of("place", "/" + it, "name", it, "digest", digest("new")))
            .toList();
    answer(200, Map.of("result", Map.of("files", files)));
    answer("/api/v1/jobs/" + JOB + "/result", 200, _ -> Map.of("files", files));
    answer("/api/v1/jobs/" + JOB + "/files/" + digest("new"), 200, _ -> "new");

    for (String folder : List.of("out", "out/files", "out/files-2")) {
      assertThat(run("result ID --save out")).isZero();
      assertThat(user.out().lines()).containsExactly(folder + "/a.m3u8", folder + "/a.ts");
    }
  }

  @ParameterizedTest
  @CsvSource({"intact, 0, a.txt", "damaged, 1, ''"})
  void saveKeepsALoneFileOnlyIfItIsIntact(String body, int exitCode, String saved) {
    var files = List.of(Map.of("place", "", "name", "a.txt"));
    answer(200, Map.of("result", Map.of("digest", digest("intact"), "files", files)));
    answer("/api/v1/jobs/" + JOB + "/result", 200, _ -> body);

    assertThat(run("result ID --save .")).isEqualTo(exitCode);
    assertThat(String.join(",", home.toFile().list())).isEqualTo(saved);
  }

  @ParameterizedTest
  @CsvSource({"show ID", "result ID"})
  void failedParentShowsItsFailedPartAndDifferingVersions(String command) {
    answer(
        200,
        """
        {"attempts": [{"end": "SUCCEEDED"}],
         "children": {"codeVersions": {"cut": {"v1": 8, "v2": 4}, "uniform": {"v1": 1}}},
         "failure": {"job": "part-id", "detail": "child 4", "stackTrace": "Traceback\\u001b"}}
        """);

    run(command);

    assertThat(user.out() + user.err())
        .contains("8 with v1, 4 with v2", "part-id", "child 4", "Traceback?")
        .doesNotContain("SUCCEEDED", "uniform");
  }

  @Test
  void resultOfAFailedParentSaysHowToRetryIt() {
    answer(200, "{\"id\": \"parent-id\", \"failure\": {\"job\": \"part-id\"}}");

    run("result ID");

    assertThat(user.err()).contains("grapevine retry parent-id");
  }

  @ParameterizedTest
  @CsvSource({
    "show ID, box with code version v1",
    "result ID, box with code version v1",
    "jobs --parent ID, ): No."
  })
  void childShowsItsNumberAndFiles(String command, String more) {
    String child =
        """
        "part": {"number": 4, "files": ["a", "b"]}, "failure": {}, "error": "No.",
        "attempts": [{"workerName": "box", "codeVersion": "v1"}]
        """;
    answer(200, "{%s, \"items\": [{%<s}]}".formatted(child));

    run(command);

    assertThat(user.out() + user.err()).contains("child 4 (a, b)", more);
  }

  @Test
  void workersPointsOutDifferingVersionsOfOneTypeAndAFailedReload() {
    answer(
        200,
        """
        {"items": [
          {"load": {}, "workTypes": ["a", "b"], "codeVersion": "v2"},
          {"load": {}, "workTypes": ["b"]},
          {"load": {}, "workTypes": ["a"], "codeVersion": "v1", "name": "box", "reloadFailure": "No."}]}
        """);

    assertThat(run("workers")).isZero();

    assertThat(user.out()).contains("v1", "v2");
    assertThat(user.err().lines())
        .containsExactly(
            "box failed to reload, and is still running its older code: No.",
            "The workers for a run different code versions: v1, v2.");
  }

  @ParameterizedTest
  @CsvSource({"cancel", "retry", "release", "delete"})
  void filterThatMatchesNothingPointsToTheParent(String action) {
    answer("/", 200, uri -> uri.getQuery().equals("type=child") ? "{}" : "{\"items\": [{}]}");

    assertThat(run(action + " --type child")).isZero();
    assertThat(user.err()).contains("matches no job", action + " its parent");
    assertThat(run(action + " --type parent")).isZero();
    assertThat(user.err()).isEmpty();
  }

  @Test
  void followedLogThatEndsBeforeItsJobIsAnError() {
    answer(200, Map.of("id", JOB, "status", "RUNNING"));

    assertThat(run("logs -f ID")).isOne();
    assertThat(user.err()).contains("ended before the job");
  }

  @Test
  void endOfAnIdIsRefusedWithAWayToFindTheWholeOne() {
    assertThat(run("show 00a1b2c3")).isEqualTo(2);
    assertThat(user.err()).contains("full id", "grapevine jobs 00a1b2c3");
  }

  @ParameterizedTest
  @CsvSource({"submit x @growing", "submit x video=@growing"})
  void fileThatGrowsDuringItsUploadIsNamed(String command) throws IOException {
    try (var file = new RandomAccessFile(home.resolve("growing").toFile(), "rw")) {
      // The file is larger than the socket buffers, so the upload cannot end before the peer reads.
      file.setLength(64 << 20);
      answer("/api/v1/files/missing", 200, _ -> Map.of("digests", List.of("any")));
      peer.createContext(
          "/",
          exchange -> {
            try (exchange) {
              file.setLength(file.length() + 1);
              exchange.getRequestBody().transferTo(OutputStream.nullOutputStream());
            }
          });

      assertThat(run(command)).isOne();
    }
    assertThat(user.err())
        .contains("growing: The file changed")
        .doesNotContain("is not responding");
  }

  private static String digest(String content) {
    return Digest.of(content.getBytes(UTF_8)).hex();
  }

  private int run(String command) {
    return user.run(command.replace("ID", JOB).split(" "));
  }

  private static String invitation(String host) throws Exception {
    return new Invitation(
            PreSharedKey.generate(new SecureRandom()),
            Peers.SELF,
            List.of(Multiaddr.parse(host + "/tcp/4001")),
            new Invitation.Ticket(Digest.of(new byte[1]), Digest.of(new byte[2]), false))
        .toLine();
  }

  /** Changes to a new folder with the data of a peer, and returns the file of its access key. */
  private Path keysIn(String name) throws IOException {
    user.folder = home.resolve(name);
    Path data = Files.createDirectories(user.folder.resolve("data"));
    Files.createFile(data.resolve("peer.key"));
    return Files.writeString(data.resolve("access.key"), "secret");
  }

  private void members(Object... members) {
    answer(200, Map.of("items", List.of(members)));
  }

  private void answer(int status, Object body) {
    answer("/", status, _ -> body);
  }

  /** A string is sent as it is, and any other body as JSON. */
  private void answer(String path, int status, Function<URI, Object> bodies) {
    peer.createContext(
        path,
        exchange -> {
          calls.add(exchange.getRequestMethod() + " " + exchange.getRequestURI());
          credentials.add(String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
          mediaTypes.add(String.valueOf(exchange.getRequestHeaders().getFirst("Content-Type")));
          dispositions.addAll(
              exchange.getRequestHeaders().getOrDefault("Content-Disposition", List.of()));
          requestBodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          Object body = bodies.apply(exchange.getRequestURI());
          byte[] bytes =
              body instanceof String text
                  ? text.getBytes(UTF_8)
                  : JsonMapper.shared().writeValueAsBytes(body);
          exchange.sendResponseHeaders(status, bytes.length);
          exchange.getResponseBody().write(bytes);
          exchange.close();
        });
  }
}
