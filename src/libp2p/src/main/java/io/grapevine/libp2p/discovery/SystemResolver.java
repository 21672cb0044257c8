package io.grapevine.libp2p.discovery;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import javax.naming.Context;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.directory.InitialDirContext;

/**
 * Resolves names as the operating system does, and reads TXT records from its name servers. The JDK
 * keeps addresses for {@code networkaddress.cache.ttl} seconds (30 unless set), which bounds how
 * soon a new peer behind a name is seen.
 */
final class SystemResolver implements DnsResolver {
  /** Timeout of the first DNS query. JNDI doubles it for each retry. */
  private static final String FIRST_WAIT_MILLIS = "2000";

  private static final String TRIES = "2";
  private static final String TXT = "TXT";

  @Override
  public List<InetAddress> resolve(String name) throws UnknownHostException {
    return List.of(InetAddress.getAllByName(name));
  }

  // JNDI requires a Hashtable. Its DNS provider only returns strings and deserialises nothing.
  @SuppressWarnings({"JdkObsolete", "BanJNDI"})
  @Override
  public List<String> texts(String name) throws UnknownHostException {
    Hashtable<String, String> settings = new Hashtable<>();
    settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
    settings.put("com.sun.jndi.dns.timeout.initial", FIRST_WAIT_MILLIS);
    settings.put("com.sun.jndi.dns.timeout.retries", TRIES);
    try {
      DirContext servers = new InitialDirContext(settings);
      try {
        Attribute records = servers.getAttributes("dns:/" + name, new String[] {TXT}).get(TXT);
        return records == null
            ? List.of()
            : Collections.list(records.getAll()).stream()
                .limit(BootstrapAddress.MAX_RESOLVED)
                .map(text -> unquoted(String.valueOf(text)))
                .toList();
      } finally {
        servers.close();
      }
    } catch (NamingException e) {
      UnknownHostException failure =
          new UnknownHostException(
              "cannot read the TXT records of " + name + ": " + e.getMessage());
      failure.initCause(e);
      throw failure;
    }
  }

  /** Removes the quotes that JNDI puts around a value with special characters. */
  private static String unquoted(String text) {
    boolean quoted = text.length() >= 2 && text.startsWith("\"") && text.endsWith("\"");
    return quoted ? text.substring(1, text.length() - 1) : text;
  }
}
