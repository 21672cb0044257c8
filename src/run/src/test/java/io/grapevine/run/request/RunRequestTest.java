package io.grapevine.run.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.cli.client.FakeTerminal;
import io.grapevine.cli.client.Words;
import io.grapevine.cli.commands.Arguments;
import io.grapevine.run.rules.Project;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RunRequestTest {
  private static final Path HOME = Path.of("/home/sam");
  private static final Path FOLDER = HOME.resolve("project");

  private static RunRequest request(String line) throws IOException {
    return request("", line);
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "wc, 50000, ''",
    "wc, 90000, more than 2 MB",
    "--each 1-2 wc {}, 5000, ''",
    "--each 1-2 wc {}, 70000, too long for a sweep",
    "--each 1-99 wc {}, 30000, too long for a sweep"
  })
  void commandThatIsTooLongIsRefusedBeforeAnythingIsSent(String start, int files, String refusal)
      throws IOException {
    RunRequest request = request(start + " data/sample.csv".repeat(files));

    if (refusal.isEmpty()) {
      request.requireValidCommands(Map.of());
    } else {
      assertThatThrownBy(() -> request.requireValidCommands(Map.of()))
          .hasMessageContaining(refusal);
    }
  }

  @Test
  void itemOwnsThePathsThatItNamesButNeverTheDirectoryOfTheCommand() throws IOException {
    RunRequest request = request("--each a,. gzip shared logs/{}.txt");

    assertThat(request.ownPaths(0)).hasSize(2).allMatch(it -> it.matches("(.*/)?(a|logs/a.txt)"));
    assertThat(request.ownPaths(1)).singleElement().asString().endsWith("logs/..txt");
  }

  @Test
  void wordThatCannotArriveAsItIsIsRefused() {
    Map<String, String> large = Map.of("A", "x".repeat(128 << 10));

    assertThatThrownBy(() -> request("true").requireValidCommands(large))
        .hasMessageContaining("128 KiB");
    assertThatThrownBy(() -> request("--image a cat \udcfc").requireValidCommands(Map.of()))
        .hasMessageContaining("UTF-8");
  }

  @Test
  void pathThatIsNotUtf8IsCheckedLikeAnyOther() throws IOException {
    request("cat /mnt/M\udcfcller").requireReachablePaths(HOME);

    assertThatThrownBy(() -> request("cat /home/sam/project/\udcfc").requireReachablePaths(HOME))
        .hasMessageContaining("Write ./\udcfc");
  }

  @Test
  void localeOfAMacBecomesOneThatLinuxHas() throws IOException {
    FakeTerminal user = new FakeTerminal(HOME);
    user.environment.put("LC_CTYPE", "UTF-8");

    assertThat(request("true").variables(user.in(FOLDER))).containsEntry("LC_CTYPE", "C.UTF-8");
  }

  @Test
  void zoneGoesAlongInTheFormOfPosix() throws IOException {
    FakeTerminal user = new FakeTerminal(HOME);
    user.environment.put("TZ", "");

    assertThat(request("true").variables(user.in(FOLDER))).containsEntry("TZ", "");
    assertThat(RunRequest.posixZone(TimeZone.getTimeZone("GMT+01:00"))).isEqualTo("GMT-01:00");
    assertThat(RunRequest.posixZone(TimeZone.getTimeZone("Etc/GMT-1"))).isEqualTo("Etc/GMT-1");
  }

  private static RunRequest request(String directory, String line) throws IOException {
    Arguments arguments = Arguments.parse(List.of(("run " + line).split(" ")));
    Items items = Items.parse(arguments.all(RunOption.EACH), InputStream.nullInputStream(), '\n');
    return new RunRequest(arguments, items, new Project(FOLDER, directory));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--cpus 2 -- ls --help -d * --a.b=c --", "--cpus=2 ls --help -d * --a.b=c --"})
  void optionsAfterTheProgramAreItsOwn(String line) throws IOException {
    assertThat(payload(request(line), 0))
        .containsEntry("cpus", 2)
        .containsEntry("command", List.of("ls", "--help", "-d", "*", "--a.b=c", "--"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', dist, /dist",
    "'', *.csv, *.csv",
    "'', ./*.csv, /*.csv",
    "'', ., /*",
    "api, dist/, api/dist",
    "api, *.csv, api/**/*.csv",
    "api, ../target/*.jar, target/*.jar",
    "api, /home/sam/project/a/b, a/b",
    "[id], x, \\[id]/x"
  })
  void outBecomesAPatternForTheRoot(String directory, String written, String pattern)
      throws IOException {
    assertThat(request(directory, "--out " + written + " x").out(0)).containsExactly(pattern);
  }

  @Test
  void outWithoutAPlaceholderIsCommonToTheItemsOfASweep() throws IOException {
    assertThat(request("--each a,b --out o/{} --out *.o x {}").commonMembers())
        .containsEntry("commonOut", List.of("*.o"));
    assertThat(request("--out *.o x").commonMembers()).doesNotContainKey("commonOut");
  }

  @Test
  void itemInOutIsNoPattern() throws IOException {
    assertThat(request("--each a[1] --out o/{} x {}").out(0)).containsExactly("o/a\\[1]");
  }

  @Test
  void payloadNamesTheProjectAndThePlaceInIt() throws IOException {
    RunRequest request = request("api", "--fresh --keep ../state cat ../common.mk");
    request.requireReachablePaths(HOME);

    assertThat(payload(request, 0))
        .containsEntry("project", new Project(FOLDER, "").id())
        .containsEntry("path", FOLDER.toString())
        .containsEntry("directory", "api")
        .containsEntry("fresh", true)
        .containsEntry("keep", List.of("state"));
  }

  @Test
  void needsAndPathsReachThePayload() throws IOException {
    assertThat(payload(request("--memory 1.5G --os any --out ./out/{}/ --each a,b x {}"), 1))
        .containsEntry("memoryMb", 1536L)
        .containsEntry("out", List.of("out/b"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cat ../data               | Add --with ../data, and write data in
          cat --in=/home/sam/x      | Add --with /home/sam/x
          --each ../a cat {}        | Add --with ../a
          cat /home/sam/project/a/b | Write ./a/b
          --memory 16 true          | 500M or 16G
          --gpu -- true             | --gpu needs a value
          --out ../x true           | not inside the project
          --each n=1,2 true         | Write {n}
          --gpus 1 true             | grapevine help run
          --cpus 2                  | Name a command
          """)
  void mistakeIsRefusedWithItsRemedy(String line, String remedy) {
    assertThatThrownBy(() -> request(line).requireReachablePaths(HOME))
        .hasMessageContaining(remedy);
  }

  @ParameterizedTest
  @CsvSource({
    "--port 0 true, from 1 to 65535",
    "--port 65536 true, from 1 to 65535",
    "--port 80:box:80 true, from 1 to 65535",
    "--port 80 --port 80:81 true, twice",
    "--port 80 --each 1-2 echo {}, a single run",
    "--live logs --each 1-2 echo {}, a single run",
    "--live *.log true, no pattern",
    "--live ../logs true, not inside the project"
  })
  void portOrLivePathThatCannotWorkIsRefused(String line, String refusal) {
    assertThatThrownBy(() -> request(line)).hasMessageContaining(refusal);
  }

  @Test
  void livePathComesAsWithOutOnlyIfItIsACache() throws IOException {
    assertThat(request("--live logs --live .venv/logs true").out(0)).containsExactly("/.venv/logs");
  }

  @Test
  void pathsOfTheSystemAndOfSharedDisksPass() throws IOException {
    request("/usr/bin/sort /mnt/data -o /dev/null s/a/b/").requireReachablePaths(HOME);
  }

  @Test
  void onlyNamedVariablesGoAlongBesideZoneAndLanguage() throws IOException {
    FakeTerminal user = new FakeTerminal(HOME);
    user.environment.putAll(
        Map.of("TOKEN", "t", "OTHER", "o", "LANG", "de_DE", "TZ", "Asia/Tokyo"));

    assertThat(request("--env TOKEN true").variables(user.in(FOLDER)))
        .isEqualTo(Map.of("TOKEN", "t", "LANG", "de_DE", "TZ", "Asia/Tokyo"));
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0 B",
    "999, 999 B",
    "1000, 1.0 kB",
    "2100000, 2.1 MB",
    "88000000, 88 MB",
    "999999, 1.0 MB"
  })
  void sizeHasTwoOrThreeDigits(long bytes, String text) {
    assertThat(Words.size(bytes)).isEqualTo(text);
  }

  /** The members that the submitter joins for a single run. */
  private static Map<String, Object> payload(RunRequest request, int item) throws IOException {
    Map<String, Object> payload = request.commonMembers();
    payload.putAll(request.ownMembers(item, Map.of()));
    return payload;
  }

  @ParameterizedTest
  @CsvSource({"90s, PT90S", "5m, PT5M", "2h, PT2H", "3d, PT72H"})
  void timeoutHasAUnit(String text, Duration limit) throws IOException {
    assertThat(RunRequest.duration(text, true)).isEqualTo(limit);
  }
}
