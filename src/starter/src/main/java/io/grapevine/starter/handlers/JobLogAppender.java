package io.grapevine.starter.handlers;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AsyncAppenderBase;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.AppenderAttachable;
import ch.qos.logback.core.spi.FilterReply;
import io.grapevine.work.runner.CurrentJob;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Copies everything logged on a handler's thread to the job's log. It uses the encoder and filters
 * of the application's own appender, so anything masked there is also masked here. If there is no
 * such appender, nothing is copied.
 */
public final class JobLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final String NAME = "GRAPEVINE_JOB";
  private static final Pattern COLOUR = Pattern.compile("\\e\\[[0-9;]*m");

  /**
   * Installs the appender once per process. It is stateless, so all application contexts share it.
   */
  public static synchronized void install() {
    if (LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
        && root.getAppender(NAME) == null) {
      JobLogAppender appender = new JobLogAppender();
      appender.setName(NAME);
      appender.setContext(root.getLoggerContext());
      appender.start();
      root.addAppender(appender);
    }
  }

  @Override
  protected void append(ILoggingEvent event) {
    // Skip the message about a handler's failure, which is already stored with the attempt.
    CurrentJob.get()
        .filter(_ -> !event.getLoggerName().equals(MethodHandler.class.getName()))
        .ifPresent(job -> job.context().log(format(event)));
  }

  private String format(ILoggingEvent event) {
    OutputStreamAppender<ILoggingEvent> own =
        firstWithEncoder(((LoggerContext) getContext()).getLogger(Logger.ROOT_LOGGER_NAME), event);
    if (own == null || own.getFilterChainDecision(event) == FilterReply.DENY) {
      return "";
    }
    Charset charset =
        own.getEncoder() instanceof LayoutWrappingEncoder<?> layout && layout.getCharset() != null
            ? layout.getCharset()
            : StandardCharsets.UTF_8;
    return COLOUR.matcher(new String(own.getEncoder().encode(event), charset)).replaceAll("");
  }

  private static @Nullable OutputStreamAppender<ILoggingEvent> firstWithEncoder(
      AppenderAttachable<ILoggingEvent> parent, ILoggingEvent event) {
    for (var appenders = parent.iteratorForAppenders(); appenders.hasNext(); ) {
      var found =
          switch (appenders.next()) {
            case OutputStreamAppender<ILoggingEvent> it when it.isStarted() -> it;
            case AsyncAppenderBase<ILoggingEvent> it
                when it.getFilterChainDecision(event) != FilterReply.DENY ->
                firstWithEncoder(it, event);
            default -> null;
          };
      if (found != null) {
        return found;
      }
    }
    return null;
  }
}
