package io.grapevine.llm.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.data.Bytes;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenCountTest {
  private static final int REQUEST_SIZE = 400;
  private static final String EVENT = "data: {'choices':[{'delta':{'content':'a'}}]}\n\n";

  /** Tokens in and out, which must not depend on where the pieces end. */
  private static List<Long> count(String answer, boolean hasSucceeded) {
    Bytes bytes = Bytes.wrap(answer.replace('\'', '"').getBytes(UTF_8));
    TokenCount whole = new TokenCount();
    whole.add(bytes);
    TokenCount inPieces = new TokenCount();
    for (int at = 0; at < bytes.size(); at++) {
      inPieces.add(bytes.slice(at, at + 1));
    }
    assertThat(inPieces).usingRecursiveComparison().isEqualTo(whole);
    return List.of(whole.input(REQUEST_SIZE, hasSucceeded), whole.output(hasSucceeded));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'usage':{'prompt_tokens':12,'completion_tokens': 34,'total_tokens':46}}",
        "{'prompt_eval_count':12,'eval_count':34}\n",
        """
        data: {'usage':{'cache_read_input_tokens':11,'input_tokens':1,'output_tokens':0}}

        data: {'usage':{'output_tokens':34}}
        """,
        "{'usage':{'input_tokens':12,'output_tokens':34},'metadata':{'input_tokens':0,'output_tokens':1}}"
      })
  void figuresOfEachApiCount(String answer) {
    assertThat(count(answer, true)).containsExactly(12L, 34L);
  }

  @Test
  void streamWithoutUsageIsEstimated() {
    assertThat(count(EVENT.repeat(7) + "data: [DONE]\n\n", true)).containsExactly(100L, 7L);
  }

  @Test
  void cancelledStreamIsEstimatedWhateverItHasEchoed() {
    String echo = "data: {'a':{'input_tokens':1,'output_tokens':1},'b':'\\\\ndata: [DONE]'}\n\n";
    assertThat(count(echo + EVENT.repeat(7), false)).containsExactly(100L, 8L);
  }

  @Test
  void clientMayLeaveAtTheLastEvent() {
    String end = ": usage data: {'prompt_tokens':12,'completion_tokens':5}\n\ndata: [DONE]\n\n";
    assertThat(count(EVENT.repeat(7) + end, false)).containsExactly(12L, 5L);
  }

  @Test
  void workerCannotStateMoreThanTheSizesAllow() {
    String answer =
        "{'prompt_tokens':99999999999999999999,'completion_tokens':999999999,'eval_count':-5}";
    assertThat(count(answer, true))
        .containsExactly(REQUEST_SIZE + TokenCount.TEMPLATE_TOKENS, (long) answer.length());
  }
}
