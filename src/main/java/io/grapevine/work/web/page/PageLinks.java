package io.grapevine.work.web.page;

import java.net.IDN;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/** The addresses that a document names. */
final class PageLinks {
  static final int URL_LENGTH_MAX = 2_048;

  /** Elements examined in vain for each address that may be kept. */
  private static final int MISSES_PER_URL = 20;

  private static final Pattern WEB = Pattern.compile("(?i)https?://[^\\s\\p{Cntrl}]");

  /** Groups: scheme, host. */
  private static final Pattern HOST = Pattern.compile("(?i)(https?://)([^/?#:@]++)");

  private static final Pattern ASCII = Pattern.compile("\\p{ASCII}*+");

  private PageLinks() {}

  /** Links and frames. */
  static List<String> of(Document document, int max) {
    return addresses(document, "a[href], area[href], iframe, frame", max, PageLinks::address);
  }

  private static String address(Element element) {
    return switch (element.normalName()) {
      case "a", "area" -> element.attr("href").startsWith("#") ? "" : address(element, "href");
      default -> address(element, element.hasAttr("data-src") ? "data-src" : "src");
    };
  }

  /** The addresses of the selected elements, each once. */
  static List<String> addresses(
      Document document, String selector, int max, Function<Element, String> address) {
    Set<String> addresses = new LinkedHashSet<>();
    int misses = 0;
    for (Element element : document.select(selector)) {
      if (addresses.size() == max || misses > MISSES_PER_URL * max) {
        break;
      }
      String found = address.apply(element);
      misses += found.isEmpty() || !addresses.add(found) ? 1 : 0;
    }
    return List.copyOf(addresses);
  }

  /** The absolute http or https URL in an attribute, or an empty text. */
  static String address(Element element, String attribute) {
    String url = element.attr(attribute).isBlank() ? "" : element.absUrl(attribute);
    return url.length() <= URL_LENGTH_MAX && WEB.matcher(url).lookingAt()
        ? withAsciiHost(url.replace(" ", "%20"))
        : "";
  }

  /** The form of the host that requests have, so that a link back to a site is recognised. */
  private static String withAsciiHost(String url) {
    Matcher start = HOST.matcher(url);
    if (!start.lookingAt() || ASCII.matcher(start.group(2)).matches()) {
      return url;
    }
    try {
      String host = IDN.toASCII(start.group(2), IDN.ALLOW_UNASSIGNED);
      return start.group(1) + host + url.substring(start.end());
    } catch (IllegalArgumentException invalid) {
      return "";
    }
  }
}
