package io.grapevine.rest.problem;

import java.io.IOException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ErrorReportValve;
import org.apache.juli.logging.Log;
import org.apache.juli.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Answers requests that Tomcat refuses before any servlet, such as those with illegal characters in
 * their target. Tomcat creates it by its name, so it is public and has no arguments.
 */
public final class ProblemErrorReportValve extends ErrorReportValve {
  private static final Log log = LogFactory.getLog(ProblemErrorReportValve.class);

  @Override
  protected void report(Request request, Response response, @Nullable Throwable cause) {
    int status = response.getStatus();
    if (status < 400 || response.getContentWritten() > 0 || !response.setErrorReported()) {
      return;
    }
    try {
      ProblemWriter.write(response, status);
      response.finishResponse();
    } catch (IOException gone) {
      log.debug("the client left before its error was sent", gone);
    }
  }
}
