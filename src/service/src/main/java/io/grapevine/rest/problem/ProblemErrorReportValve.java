package io.grapevine.rest.problem;

import java.io.IOException;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ErrorReportValve;
import org.apache.juli.logging.Log;
import org.apache.juli.logging.LogFactory;
import org.jspecify.annotations.Nullable;

/**
 * Writes problem responses for requests that Tomcat rejects before they reach a servlet, such as
 * those with illegal characters in the URL. Tomcat instantiates this class by name, so it must be
 * public and have a no-argument constructor.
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
      log.debug("the client disconnected before the error response was sent", gone);
    }
  }
}
