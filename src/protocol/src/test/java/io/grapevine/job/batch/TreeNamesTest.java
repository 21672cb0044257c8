package io.grapevine.job.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.grapevine.job.Content;
import io.grapevine.job.ShareFormat;
import io.grapevine.job.data.BlobId;
import io.grapevine.job.data.Digest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TreeNamesTest {
  private static final BlobId ONE = new BlobId(Digest.of(new byte[1]), 1);
  private static final BlobId TWO = new BlobId(Digest.of(new byte[2]), 2);

  @Test
  void treesAreFoundInTheNamedMembersAtTheTopOnly() {
    assertThat(in(Content.JSON, "{'files':'ONE','with':[7,['ONE'],'x','TWO']}"))
        .containsExactly(entry(ONE, "/files"), entry(TWO, "/with"));
    assertThat(in(Content.JSON, "{'other':'ONE','env':{'files':'ONE'},'files':'TWO0x'}")).isEmpty();
    assertThat(in("text/plain", "{'files':'ONE'}")).isEmpty();
  }

  @Test
  void treeOfABatchPointsToItsFirstItem() {
    assertThat(
            in(
                ShareFormat.ITEMS_MEDIA_TYPE,
                "1\n{'files':'ONE'}\n{'files':'ONE','with':['TWO']}\n"))
        .containsExactly(entry(ONE, "/1/files"), entry(TWO, "/2/with"));
  }

  @Test
  void treesAreFoundInTheResultsOfAShare() {
    String lines =
        """
        {'item':1,'result':{'files':'ONE'}}
        {'item':2,'result':[]}
        {'item':3,'result':{'files':'TWO'}}\
        """;

    assertThat(in(ShareFormat.RESULT_MEDIA_TYPE, lines)).containsOnlyKeys(ONE, TWO);
  }

  @Test
  void brokenTextNamesNoTree() {
    for (String text : List.of("{", "{'files':[", "{'files'", "}", "")) {
      assertThat(in(Content.JSON, text)).isEmpty();
    }
  }

  private static Map<BlobId, String> in(String mediaType, String text) {
    String json =
        text.replace('\'', '"').replace("ONE", ONE.toString()).replace("TWO", TWO.toString());
    return TreeNames.in(Content.of(mediaType, json.getBytes(UTF_8)), Set.of("files", "with"));
  }
}
