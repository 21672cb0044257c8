package io.grapevine.work.runner;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.directory.PayloadError;
import io.grapevine.job.Content;
import io.grapevine.libp2p.fuzz.Cost;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SecretMembersTest {
  @Test
  void placeholderIsRefusedOnlyInPlaceOfASecret() {
    String json = "{'env':{'A':'***','B':'real'},'text':'***','other':{'env':'***'}}";
    Content payload = Content.of(Content.JSON, json.replace('\'', '"').getBytes(UTF_8));

    assertThat(SecretMembers.placeholders(payload, Set.of("env")))
        .map(PayloadError::pointer)
        .containsExactly("/env/A");
  }

  @Test
  void searchForPlaceholdersDoesNotCopyALongNameForEachValueBelowIt() throws Exception {
    String json = "{\"%s\":[%s0]}".formatted("n".repeat(40_000), "\"***\",".repeat(1_000));
    Content payload = Content.of(Content.JSON, json.getBytes(UTF_8));

    assertThat(Cost.allocatedBy(() -> SecretMembers.placeholders(payload, Set.of("env"))))
        .isLessThan(20 * payload.size());
  }
}
