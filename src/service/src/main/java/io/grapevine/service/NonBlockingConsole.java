package io.grapevine.service;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import org.slf4j.LoggerFactory;

/**
 * Makes the console log drop lines instead of blocking. Python tasks write to the same output, and
 * fill its pipe within moments if the reader stalls. The peer's next log line would then stop its
 * event loop, and with it all jobs.
 */
final class NonBlockingConsole {
  private static final int MAX_WAITING_LINES = 4_096;

  private NonBlockingConsole() {}

  /** Wraps Spring Boot's console appender, whatever its format. */
  static void install() {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Appender<ILoggingEvent> console = root.getAppender("CONSOLE");
    if (console != null) {
      AsyncAppender queue =
          new AsyncAppender() {
            // A warning about unwritten lines would go to the same output, and block the exit.
            @Override
            public void addWarn(String message) {}
          };
      queue.setContext(root.getLoggerContext());
      queue.setQueueSize(MAX_WAITING_LINES);
      queue.setNeverBlock(true);
      queue.addAppender(console);
      queue.start();
      root.addAppender(queue);
      root.detachAppender(console);
    }
  }
}
