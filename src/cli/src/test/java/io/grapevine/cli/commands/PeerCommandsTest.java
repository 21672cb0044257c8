package io.grapevine.cli.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.grapevine.cli.CommandLine;
import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.PeerFolders;
import io.grapevine.cli.client.Terminal;
import io.grapevine.coordination.machine.AddressFile;
import io.grapevine.job.Version;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the commands say and do for the answers of a peer. */
class PeerCommandsTest {
  private final Path home;
  private final Path data;
  private final FakeTerminal user;
  private final HttpServer peer;
  private final Closeable address;
  private final List<String> calls = new CopyOnWriteArrayList<>();

  /** JSON with single quotation marks, by path. Other paths are unknown. */
  private final Map<String, String> answers = new ConcurrentHashMap<>();

  PeerCommandsTest(@TempDir Path home) throws IOException {
    this.home = home;
    user = new FakeTerminal(home);
    data = user.in(home).installation().resolve("data");
    peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.createContext(
        "/",
        exchange -> {
          String path = exchange.getRequestURI().getPath().replace("/api/v1/", "");
          calls.add(exchange.getRequestMethod() + " " + path);
          byte[] body = answers.getOrDefault(path, "{}").replace('\'', '"').getBytes(UTF_8);
          exchange.sendResponseHeaders(answers.containsKey(path) ? 200 : 404, body.length);
          exchange.getResponseBody().write(body);
          exchange.close();
        });
    peer.start();
    String url = "http://127.0.0.1:" + peer.getAddress().getPort();
    address = AddressFile.publish(data.resolve("access.key"), url, null);
    answers.put(
        "workers",
        """
        {'items':[{'self':true,'name':'box','models':['a','b'],'attributes':
          {'cpus':'16','memory-mb':'65400','gpus':'1','gpu-model':'NVIDIA GeForce RTX 4070'}}]}
        """);
    answers.put("doctor", "{'findings':[]}");
    members(Version.CURRENT, Version.CURRENT);
  }

  @AfterEach
  void stop() throws IOException {
    address.close();
    peer.stop(0);
  }

  private void members(String ownVersion, String otherVersion) {
    answers.put(
        "network/members",
        """
        {'items':[
          {'peerId':'1','name':'box','self':true,'version':'%s'},
          {'peerId':'2','name':'laptop','connected':true,'version':'%s'}]}
        """
            .formatted(ownVersion, otherVersion));
  }

  private String run(String... words) {
    new CommandLine(user.in(home)).run(words);
    return user.out() + user.errors();
  }

  @Test
  void statusDescribesTheMachineAndItsNetwork() {
    assertThat(run("status"))
        .contains("16 processors, 64 GB, RTX 4070, 2 language models.", "Connected: laptop.")
        .doesNotContain("differ");
  }

  @Test
  void statusNamesTheModelServerIfThePeerKnowsItsName() {
    answers.put("workers", "{'items':[{'self':true,'models':['a'],'modelServer':'Ollama'}]}");

    assertThat(run("status")).contains(" GB, Ollama.");
  }

  @Test
  void otherVersionOfAMemberIsNamed() {
    members(Version.CURRENT, "9.1.0");

    assertThat(List.of(run("status"), run("members")))
        .allMatch(said -> said.contains("laptop has Grapevine 9.1.0"));
  }

  @Test
  void commandOfAnotherVersionThanItsPeerAsksForARestart() {
    members("0.0.1", "0.0.1");

    assertThat(List.of(run("status"), run("members"), run("doctor")))
        .allMatch(said -> said.contains("the peer runs 0.0.1") && said.contains("grapevine start"));
  }

  @Test
  void uninstallLeavesTheNetworkBeforeItDeletesAnything() {
    answers.put("network/leave", "{}");

    // The stand-in has no process, so it cannot be stopped.
    assertThat(run("uninstall", "-y")).contains("has left its network", "Stop it where");
    assertThat(data).isDirectory();
  }

  @Test
  void uninstallWarnsOfUnfinishedJobs() {
    answers.put("jobs", "{'items':[{}]}");

    assertThat(run("uninstall", "-y")).contains("unfinished jobs will be lost");
  }

  @Test
  void uninstallWithoutAYesStaysAMember() {
    run("uninstall");

    assertThat(calls).isNotEmpty().doesNotContain("POST network/leave");
  }

  @Test
  void uninstallLeavesTheUsersFilesInTheDataOfAnotherFolder() throws IOException {
    Path shared = dataWithAPeersFiles();
    List<String> ofUser =
        List.of(
            "images/a.png",
            "runs/first/loss.csv",
            "runs/fedcba9876543210/loss.csv",
            "checkpoints/epoch-1.pt",
            "blocks/map.json",
            "name/first.txt");
    create(shared, ofUser);

    assertThat(run("uninstall", "-y")).contains("other files in " + shared);
    try (Stream<Path> left = Files.walk(shared)) {
      assertThat(left.filter(Files::isRegularFile))
          .containsExactlyInAnyOrderElementsOf(ofUser.stream().map(shared::resolve).toList());
    }
  }

  @Test
  void uninstallDeletesTheDataOfAnotherFolderIfAllOfItIsThePeers() throws IOException {
    Path own = dataWithAPeersFiles();

    assertThat(run("uninstall", "-y")).contains("Deleted " + own);
    assertThat(own).doesNotExist();
  }

  @Test
  void uninstallKeepsASymlinkOfTheUserAndWhatIsBehindIt() throws IOException {
    Path project = home.resolve("project");
    new PeerFolders(user.in(project)).remember();
    create(home, List.of("project/data/peer.key", "disk/attempts/notes"));
    Path link = Files.createSymbolicLink(project.resolve("data/runs"), home.resolve("disk"));

    run("uninstall", "-y");

    assertThat(link.resolve("attempts/notes")).exists();
  }

  private Path dataWithAPeersFiles() throws IOException {
    Path project = home.resolve("project");
    new PeerFolders(user.in(project)).remember();
    create(
        project.resolve("data"),
        List.of(
            "peer.key",
            "grapevine.db-wal",
            "java-0a-grapevine.jar.jsa",
            "blocks/packs/1-own.index",
            "checkpoints/01900000-0000-7000-8000-000000000000",
            "runs/attempts/one/log",
            "runs/0123456789abcdef/home/files/.profile",
            "runs/0123456789abcdef/0123456789-1/files/main.py"));
    return project.resolve("data");
  }

  private static void create(Path folder, List<String> files) throws IOException {
    for (String file : files) {
      Files.createDirectories(folder.resolve(file).resolveSibling(""));
      Files.createFile(folder.resolve(file));
    }
  }

  /** With a relative value, a clone named grapevine would count as the cache. */
  @Test
  void foldersOfTheCommandIgnoreRelativeXdgVariables() {
    for (String kind : List.of("CACHE", "STATE", "DATA")) {
      user.environment.put("XDG_" + kind + "_HOME", ".");
    }
    Terminal terminal = user.in(home);

    assertThat(List.of(terminal.cache(), terminal.state(), terminal.installation()))
        .containsExactly(
            home.resolve(".cache/grapevine"),
            home.resolve(".local/state/grapevine"),
            home.resolve(".local/share/grapevine"));
  }

  @Test
  void uninstallDeletesTheDataOnlyAfterAYes() throws IOException {
    address.close();
    Files.createDirectories(data.resolve("runs/read-only/inner"));
    var _ = data.resolve("runs/read-only").toFile().setWritable(false);

    assertThat(run("uninstall")).contains("keys and data stay in " + data);
    assertThat(data).isDirectory();

    run("uninstall", "-y");
    assertThat(data).doesNotExist();
  }
}
