package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import org.apache.coyote.Processor;
import org.apache.coyote.Request;
import org.apache.coyote.Response;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.buf.MessageBytes;

/**
 * Tomcat's HTTP/1.1 on a {@link FairEndpoint}. It also accepts what Tomcat refuses: host names with
 * underscores, such as {@code http://image_resizer/}, which Compose makes, and names of models with
 * encoded slashes, which OpenAI's clients send. Tomcat creates it by its name, so it is public and
 * has no arguments.
 */
public final class LenientHttpProtocol extends Http11NioProtocol {

  public LenientHttpProtocol() {
    super(new FairEndpoint());
  }

  /** From now on each response ends its connection, and says so. */
  void stopKeepingConnections() {
    setMaxKeepAliveRequests(1);
  }

  void closeUnusedConnections() {
    ((FairEndpoint) getEndpoint()).closeUnused();
  }

  /**
   * Tomcat decides at the beginning of a request whether it keeps the connection. This is its last
   * call before it writes the headers, so it also reaches a client that waits for a job already.
   */
  @Override
  public boolean useCompression(Request request, Response response) {
    if (getMaxKeepAliveRequests() == 1) {
      response.setHeader("Connection", "close");
    }
    return super.useCompression(request, response);
  }

  @Override
  protected Processor createProcessor() {
    return new Http11Processor(this, getAdapter()) {
      @Override
      protected void parseHost(MessageBytes host) {
        decodeSlashes(request.requestURI());
        String text = host == null || host.isNull() ? "" : host.toString();
        if (text.indexOf('_') < 0) {
          super.parseHost(host);
          return;
        }
        // Tomcat checks the name with a letter instead of the underscore.
        byte[] checked = text.replace('_', 'x').getBytes(ISO_8859_1);
        MessageBytes replaced = MessageBytes.newInstance();
        replaced.setBytes(checked, 0, checked.length);
        super.parseHost(replaced);
        MessageBytes name = request.serverName();
        if (!name.isNull()) {
          name.setString(text.substring(0, name.getLength()));
        }
      }
    };
  }

  /** From here on, the request is the same as one with plain slashes. */
  private static void decodeSlashes(MessageBytes path) {
    String text = path.getByteChunk().indexOf('%', 0) < 0 ? "" : path.toString();
    if (text.contains("/v1/models/")) {
      byte[] decoded = text.replaceAll("%2[Ff]", "/").getBytes(ISO_8859_1);
      path.setBytes(decoded, 0, decoded.length);
    }
  }
}
