package io.grapevine.scraper.page.html;

import java.util.Locale;
import org.jsoup.nodes.Element;
import org.jsoup.nodes.Node;
import org.jsoup.nodes.TextNode;
import org.jsoup.select.NodeFilter;

/**
 * A formula as text: the TeX that it was made from, else its signs in a row. It is in MathML, in a
 * script that MathJax reads, or in an image with TeX beside it.
 */
final class Formula implements NodeFilter {
  private final StringBuilder signs = new StringBuilder();
  private String tex = "";

  private Formula() {}

  static boolean isFormula(Element element) {
    return switch (element.normalName()) {
      case "math" -> true;
      case "script" -> element.attr("type").startsWith("math/tex");
      case "img" -> element.hasClass("latex") || element.hasClass("tex");
      default -> false;
    };
  }

  static String of(Element math) {
    if (!math.normalName().equals("math")) {
      return math.normalName().equals("img") ? math.attr("alt") : math.data();
    }
    Formula formula = new Formula();
    math.filter(formula);
    String tex = formula.tex.isBlank() ? math.attr("alttext") : formula.tex;
    return tex.isBlank() ? formula.signs.toString() : tex.strip();
  }

  @Override
  public FilterResult head(Node node, int depth) {
    if (node instanceof TextNode text) {
      signs.append(text.getWholeText().strip());
    } else if (node instanceof Element element) {
      if (element.normalName().startsWith("annotation")) {
        boolean isTex = element.attr("encoding").toLowerCase(Locale.ROOT).contains("tex");
        tex = isTex && tex.isEmpty() ? element.wholeText() : tex;
        return FilterResult.SKIP_ENTIRELY;
      }
      Element parent = element.parent();
      if (parent != null
          && parent.normalName().equals("mfrac")
          && element.previousElementSibling() != null) {
        signs.append('/');
      }
    }
    return FilterResult.CONTINUE;
  }
}
