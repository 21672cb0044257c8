package io.grapevine.scraper.page.html;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jsoup.nodes.Document;
import org.jsoup.nodes.Element;

/** The images of a document, also those that scripts load when they are scrolled into view. */
final class PageImages {
  private static final List<String> SETS = List.of("data-srcset", "data-lazy-srcset", "srcset");
  private static final List<String> SOURCES =
      List.of("data-src", "data-original", "data-lazy-src", "data-lazy", "src");

  /** Groups: URL, descriptor. A URL that ends with a comma has no descriptor. */
  private static final Pattern CANDIDATE = Pattern.compile("([^\\s,]\\S*+)(?:(?<=,)|([^,]*+))");

  private static final Pattern DESCRIPTOR = Pattern.compile("\\d{1,9}(\\.\\d{1,9})?[wx]");

  private PageImages() {}

  static PageLinks.Found of(Document document, int max) {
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
    return PlainText.first(
        Stream.concat(
            SETS.stream().map(name -> address(image, largest(image.attr(name)))),
            SOURCES.stream().map(name -> PageLinks.address(image, name))));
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
    Matcher candidate = CANDIDATE.matcher(set);
    while (candidate.find()) {
      String descriptor = candidate.group(2);
      String reference =
          set.substring(candidate.start(), candidate.end(1) - (descriptor == null ? 1 : 0));
      double size = descriptor == null ? 1 : size(descriptor.strip());
      if (size > largestSize && !reference.startsWith("data:")) {
        largest = reference;
        largestSize = size;
      }
    }
    return largest;
  }

  private static double size(String descriptor) {
    return DESCRIPTOR.matcher(descriptor).matches()
        ? Double.parseDouble(descriptor.substring(0, descriptor.length() - 1))
        : 1;
  }
}
