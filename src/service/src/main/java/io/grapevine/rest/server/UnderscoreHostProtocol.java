package io.grapevine.rest.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.buf.MessageBytes;

/**
 * A variant of Tomcat's HTTP/1.1 protocol that also accepts a {@code Host} with underscores, such
 * as {@code image_resizer}. Docker Compose allows such service names, and Tomcat has no setting for
 * them. Tomcat's other checks of the header still apply.
 *
 * <p>Spring Boot instantiates this class by name, so it must be public and have a no-argument
 * constructor.
 */
public final class UnderscoreHostProtocol extends Http11NioProtocol {

  @Override
  protected Processor createProcessor() {
    return new Http11Processor(this, getAdapter()) {
      @Override
      protected void parseHost(MessageBytes host) {
        String text = host == null || host.isNull() ? "" : host.toString();
        if (text.indexOf('_') < 0) {
          super.parseHost(host);
          return;
        }
        // Let Tomcat validate a copy with letters in place of the underscores, then restore the
        // name.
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
}
