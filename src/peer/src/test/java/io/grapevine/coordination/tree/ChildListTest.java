package io.grapevine.coordination.tree;

import static io.grapevine.testing.JobSamples.blob;
import static io.grapevine.testing.JobSamples.files;
import static io.grapevine.testing.JobSamples.readFiles;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grapevine.job.BackoffPolicy;
import io.grapevine.job.Content;
import io.grapevine.job.Delivery;
import io.grapevine.job.JobOptions;
import io.grapevine.job.ListTypes;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.Blob;
import io.grapevine.job.selection.Comparison;
import io.grapevine.job.selection.Requirement;
import io.grapevine.job.selection.Requirements;
import io.grapevine.testing.JobSamples;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChildListTest {
  @Test
  void writtenEntriesAreReadWithTheirOptionsAndBytes() throws IOException {
    JobOptions options =
        JobOptions.builder()
            .timeout(Duration.ofHours(1))
            .attemptTimeout(Duration.ofMinutes(2))
            .delay(Duration.ofSeconds(3))
            .maxAttempts(4)
            .backoff(new BackoffPolicy(Duration.ofSeconds(5), Duration.ofSeconds(6)))
            .delivery(Delivery.AT_MOST_ONCE)
            .requirements(
                new Requirements(
                    List.of(new Requirement("zone", Comparison.EQUALS, "eu")), List.of()))
            .build();
    List<Child> children =
        List.of(
            new Child(
                new WorkType("read"), content("text/plain", "\n{'type':'forged'}\r\n"), options),
            new Child(JobSamples.ECHO, content("text/plain", ""), JobOptions.DEFAULTS),
            new Child(
                JobSamples.ECHO, content(Content.JSON, "{}"), JobOptions.DEFAULTS, true, "texts"));

    assertThat(read(ChildList.of(children))).isEqualTo(children);
  }

  @Test
  void inlinePayloadKeepsTheDigitsOfItsNumbers() throws IOException {
    assertThat(
            read(
                content(
                    ListTypes.CHILDREN, "\r\n{'payload':[1.10,12345678901234567890123]}\r\n\n{}")))
        .extracting(child -> child.payload().bytes().text())
        .containsExactly("[1.10,12345678901234567890123]", "null");
  }

  @Test
  void childCannotBeABatchWhoseItemsWouldGoUnchecked() throws IOException {
    Content list =
        content(
            ListTypes.CHILDREN, "{'mediaType':'%s','size':2}\n{}".formatted(ListTypes.CHILDREN));

    assertThat(ListTypes.isBatch(read(list).getFirst().payload().mediaType())).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "null",
        "[]",
        "{",
        "{}{}",
        "{'type':'no type'}",
        "{'callback':'http://a/'}",
        "{'after':[]}",
        "{'uniqueKey':'a'}",
        "{'priority':'HIGH'}",
        "{'delivery':'SOMETIMES'}",
        "{'timeout':'soon'}",
        "{'backoff':{}}",
        "{'requirements':{'hard':[null]}}",
        "{'requirements':{'hard':[{'attribute':'a','value':'b'}]}}",
        "{'size':-1}",
        "{'size':3}\nab",
        "{'size':0,'mediaType':'a/b\\r\\nX: y'}",
        "{'size':3,'mediaType':'application/json'}\n1,2"
      })
  void hostileEntryIsMalformed(String entry) {
    assertThatExceptionOfType(ChildList.MalformedListException.class)
        .isThrownBy(() -> read(content(ListTypes.CHILDREN, entry)));
  }

  @Test
  void endlessLineIsMalformed() {
    assertThatExceptionOfType(ChildList.MalformedListException.class)
        .isThrownBy(() -> read(content(ListTypes.ITEMS, "1".repeat(2 * ChildList.MAX_ITEM_SIZE))));
  }

  @Test
  void listHasASharedFileOnceAndEachChildGetsItsOwnFiles() throws IOException {
    List<Content> payloads =
        new ArrayList<>(List.of(Content.ofFile("b.png", "image/png", blob(200))));
    IntStream.range(0, 70).forEach(size -> payloads.add(files(blob(size), blob(100))));

    Content list =
        ChildList.of(
            payloads.stream()
                .map(it -> new Child(JobSamples.ECHO, it, JobOptions.DEFAULTS))
                .toList());

    assertThat(list.files()).hasSize(72);
    assertThat(read(list))
        .extracting(Child::payload)
        .zipSatisfy(
            payloads,
            (got, sent) -> {
              assertThat(got.fingerprint()).isEqualTo(sent.fingerprint());
              assertThat(readFiles(got)).isEqualTo(readFiles(sent));
            });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"'/0':1", "'/0':32", "'/0':-1", "'/0':null", "'/1':0", "'0':0", "'':0,'/0':0"})
  void entryWithAWrongFileOrPlaceIsMalformed(String members) {
    Blob line = content(Content.JSON, "{'payload':[null],'files':{" + members + "}}").body();
    assertThatExceptionOfType(ChildList.MalformedListException.class)
        .isThrownBy(() -> read(Content.of(ListTypes.CHILDREN, line, files(blob(1)).files())));
  }

  /** Opens the list anew for each entry, as a parent does for each portion. */
  private static List<Child> read(Content list) throws IOException {
    List<Child> children = new ArrayList<>();
    ChildList rest = new ChildList(list, JobSamples.ECHO, 0);
    for (Child child = rest.next(); child != null; child = rest.next()) {
      children.add(child);
      rest = new ChildList(list, JobSamples.ECHO, rest.offset());
    }
    return children;
  }

  private static Content content(String mediaType, String text) {
    return Content.of(mediaType, text.replace('\'', '"').getBytes(UTF_8));
  }
}
