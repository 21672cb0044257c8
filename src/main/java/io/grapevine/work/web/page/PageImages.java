package io.grapevine.work.web.page;

import java.util.List;
import java.util.regex.Pattern;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/** The images of a document, also those that scripts load when they are scrolled into view. */
final class PageImages {
  private static final List<String> SETS = List.of("data-srcset", "data-lazy-srcset", "srcset");
  private static final List<String> SOURCES =
      List.of("data-src", "data-original", "data-lazy-src", "data-lazy", "src");

  private static final Pattern DESCRIPTOR = Pattern.compile("\\d{1,9}(\\.\\d{1,9})?[wx]");

  private PageImages() {}

  static List<String> of(Document document, int max) {
    return PageLinks.addresses(document, "img, amp-img", max, PageImages::address);
  }

  /** The URL of the largest version of an image, or an empty text. */
  static String address(Element image) {
    String own = ownAddress(image);
    // Only the source next to it, so that none is read for many images.
    Element source = own.isEmpty() ? image.previousElementSibling() : null;
    return source == null || !source.normalName().equals("source") ? own : ownAddress(source);
  }

  private static String ownAddress(Element image) {
    for (String name : SETS) {
      String largest = address(image, largest(image.attr(name)));
      if (!largest.isEmpty()) {
        return largest;
      }
    }
    for (String name : SOURCES) {
      String source = PageLinks.address(image, name);
      if (!source.isEmpty()) {
        return source;
      }
    }
    return "";
  }

  private static String address(Element image, String reference) {
    return reference.isEmpty()
        ? ""
        : PageLinks.address(
            new Element(image.tag(), image.baseUri()).attr("src", reference), "src");
  }

  /** The candidate with the largest width or density (HTML standard, section 4.8.4.2.1). */
  private static String largest(String set) {
    String largest = "";
    double largestSize = 0;
    int index = 0;
    while (index < set.length()) {
      int start = skip(set, index, true);
      int end = skip(set, start, false);
      boolean isAlone = end > start && set.charAt(end - 1) == ',';
      int comma = isAlone ? end : set.indexOf(',', end);
      int next = comma < 0 ? set.length() : comma;
      String reference = set.substring(start, isAlone ? end - 1 : end);
      double size = isAlone ? 1 : size(set.substring(end, next).strip());
      if (size > largestSize && !reference.startsWith("data:")) {
        largest = reference;
        largestSize = size;
      }
      index = isAlone ? end : next + 1;
    }
    return largest;
  }

  /** The first index from which on the text is no separator, or is a space. */
  private static int skip(String set, int start, boolean isSeparator) {
    int index = start;
    while (index < set.length()
        && isSeparator
            == (Character.isWhitespace(set.charAt(index))
                || (isSeparator && set.charAt(index) == ','))) {
      index++;
    }
    return index;
  }

  private static double size(String descriptor) {
    return DESCRIPTOR.matcher(descriptor).matches()
        ? Double.parseDouble(descriptor.substring(0, descriptor.length() - 1))
        : 1;
  }
}
