package io.grapevine.llm.worker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ModelSpeedTest {
  private static final Duration ANSWER =
      Duration.ofMillis(10).multipliedBy(ModelSpeed.ANSWER_TOKENS);

  private final ModelSpeed pace = new ModelSpeed();
  private long now;

  private static AnswerTime answer(long millisToFirstToken) {
    return new AnswerTime(Duration.ofMillis(millisToFirstToken), 100, Duration.ofSeconds(1));
  }

  @Test
  void paceIsUnknownBeforeTheFirstAnswer() {
    assertThat(pace.expected(true)).isEmpty();
    pace.learn(new AnswerTime(Duration.ZERO, 2, Duration.ofSeconds(1)), true, false);
    assertThat(pace.expected(true)).isEmpty();
  }

  @Test
  void warmConversationSaysNothingOfTheTimeForAPrompt() {
    pace.learn(answer(500), true, false);
    pace.learn(answer(1), true, true);
    assertThat(pace.expected(true)).contains(ANSWER.plusMillis(500));
  }

  @Test
  void loadingTakesTimeThatIsMeasured() {
    pace.learn(answer(500), true, false);
    assertThat(pace.expected(false)).contains(ANSWER.plus(ModelSpeed.UNKNOWN_LOADING));
    pace.learn(answer(3_000), false, false);
    assertThat(pace.expected(false)).contains(ANSWER.plusSeconds(3));
    assertThat(pace.expected(true)).contains(ANSWER.plusMillis(500));
  }

  @Test
  void wholeAnswerTellsItsTime() {
    Duration elapsed = Duration.ofSeconds(2);
    assertThat(AnswerTime.of(OllamaRequestTest.json("{'usage':{'completion_tokens':9}}"), elapsed))
        .isEqualTo(new AnswerTime(Duration.ZERO, 9, elapsed));
    AnswerTime measured = new AnswerTime(Duration.ofMillis(1_500), 9, Duration.ofMillis(500));
    assertThat(
            AnswerTime.of(
                OllamaRequestTest.json("{'eval_count':9,'eval_duration':500000000}"), elapsed))
        .isEqualTo(measured);
    assertThat(
            AnswerTime.of(
                OllamaRequestTest.json(
                    "{'usage':{'completion_tokens':9},'timings':{'predicted_ms':500.0}}"),
                elapsed))
        .isEqualTo(measured);
  }

  /** An answer whose pieces come every 10 ms. */
  private TokenMeter meter(String piece, int pieces) {
    InputStream slow =
        new InputStream() {
          private int left = pieces;

          @Override
          public int read() {
            throw new AssertionError("the meter reads pieces");
          }

          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            now += Duration.ofMillis(10).toNanos();
            return left-- > 0
                ? new ByteArrayInputStream(piece.getBytes(UTF_8)).read(target, offset, length)
                : -1;
          }
        };
    return new TokenMeter(slow, () -> now, 0);
  }

  @Test
  void eventIsAToken() throws IOException {
    for (String event : new String[] {"event: x\r\ndata: {}\r\n\r\n", "data: {}\n\n", "{}\n"}) {
      now = 0;
      TokenMeter meter = meter(event, 11);
      meter.readAllBytes();
      assertThat(meter.time())
          .isEqualTo(new AnswerTime(Duration.ofMillis(10), 11, Duration.ofMillis(110)));
    }
  }

  @Test
  void slowClientDoesNotCountAsASlowModel() throws IOException {
    TokenMeter meter = meter("{}\n", 11);
    byte[] piece = new byte[100];
    while (meter.read(piece) >= 0) {
      now += Duration.ofSeconds(1).toNanos();
    }
    assertThat(meter.time().isRepresentative()).isFalse();
  }
}
