package io.grapevine.run.console;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/** The input of a command. It takes half of each offer, and shows its end as a full stop. */
public final class FakePipe implements RunInput.Pipe {
  private final StringBuilder text = new StringBuilder();

  @Override
  public synchronized int offer(byte[] bytes, int offset, int length) {
    int count = (length + 1) / 2;
    text.append(new String(bytes, offset, count, ISO_8859_1));
    return count;
  }

  @Override
  public void awaitRoom() {}

  @Override
  public synchronized void end() {
    if (!text().endsWith(".")) {
      text.append('.');
    }
  }

  public synchronized String text() {
    return text.toString();
  }
}
