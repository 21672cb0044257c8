package io.grapevine.run.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.StopSignal;
import io.grapevine.run.terminal.TerminalMode;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** In the texts of this test, C is Ctrl+C, Z is Ctrl+Z, and a slash is Enter. */
class KeystrokeFilterTest {
  private final StringBuilder effects = new StringBuilder();
  private final KeystrokeFilter filter = new KeystrokeFilter(new Recorder());
  private TerminalMode mode = TerminalMode.ORDINARY;

  @ParameterizedTest
  @CsvSource({
    "ORDINARY,    CCC,    (interrupt)(terminate)(kill)",
    "ORDINARY,    Cn/CC,  (interrupt)n/C(terminate)",
    "ORDINARY,    CC/C,   (interrupt)(terminate)/(kill)",
    "ORDINARY,    aZb,    a(suspend)b",
    "INTERACTIVE, CCCCZ,  CC(hint)CCZ",
    "KEYS,        CCCaCCC, CC(hint)CaCCC",
    "KEYS,        ~.,     (leave)",
    "KEYS,        a~./~., a~./(leave)",
    "KEYS,        ~Z~.,   (suspend)(leave)",
    "KEYS,        ~~./~a, ~./~a",
    "KEYS,        ~/~.,   ~/(leave)"
  })
  void keysHaveTheirEffect(TerminalMode remote, String keys, String expected) {
    mode = remote;

    type(keys);

    assertThat(effects).hasToString(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/~.b", "a/~~b", "aCZ"})
  void pastedTextHasNoSpecialKeysButWhatFollowsHas(String text) {
    String paste = "\33[200~" + text + "\33[201~";

    type(paste + "/~.");

    assertThat(effects).hasToString(paste + "/(leave)");
  }

  @Test
  void promptThatIsCanonicalBetweenTwoPressesIsNotEnded() {
    mode = TerminalMode.INTERACTIVE;
    type("C");
    mode = TerminalMode.ORDINARY;

    type("CCC");

    assertThat(effects).hasToString("CC(hint)CC");
  }

  private void type(String keys) {
    for (byte key :
        keys.replace('C', '\3').replace('Z', '\32').replace('/', '\r').getBytes(US_ASCII)) {
      filter.accept(new byte[] {key}, 1);
    }
  }

  private final class Recorder implements KeystrokeFilter.Target {
    @Override
    public TerminalMode mode() {
      return mode;
    }

    @Override
    public void send(byte[] keys) {
      effects.append(
          new String(keys, US_ASCII).replace('\3', 'C').replace('\32', 'Z').replace('\r', '/'));
    }

    @Override
    public void stop(StopSignal signal) {
      effects.append("(" + signal.name().toLowerCase(Locale.ROOT) + ")");
    }

    @Override
    public void leave() {
      effects.append("(leave)");
    }

    @Override
    public void suspend() {
      effects.append("(suspend)");
    }

    @Override
    public void hint() {
      effects.append("(hint)");
    }
  }
}
