package io.grapevine.scraper.page.html;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.jsoup.nodes.Element;

/** What browsers show of an element, and how: not at all, on lines of its own, or within a line. */
final class Visibility {
  private static final Set<String> SILENT =
      Set.of(
          ("style iframe frame object svg canvas audio video select textarea "
                  + "datalist progress meter head title rp")
              .split(" "));

  private static final Set<String> BLOCKS =
      Set.of(
          ("address article aside blockquote body caption center dd details dir div dl dt "
                  + "fieldset figcaption figure footer form frameset h1 h2 h3 h4 h5 h6 header "
                  + "hgroup hr html legend li main menu nav noframes noscript ol p pre search "
                  + "section summary table tbody td template tfoot th thead tr ul")
              .split(" "));

  private static final Set<String> HEADINGS = Set.of("h1", "h2", "h3", "h4", "h5", "h6");

  private static final Pattern HIDING_STYLE =
      Pattern.compile(
          "(?i)(?:^|;)\\s*(?:display\\s*:\\s*none|visibility\\s*:\\s*(?:hidden|collapse))");

  /** The panels of tabs and accordions, which wait for a click: part of the page. */
  private static final Set<String> PANELS = Set.of("tabpanel", "region");

  private static final Pattern PANEL_NAME = Pattern.compile("(?i)accordion|faq");

  /** Dialogs are about cookies or newsletters. */
  private static final Set<String> FRAME_ROLES =
      Set.of("navigation banner contentinfo search menu menubar dialog alertdialog".split(" "));

  private static final int EXAMINED_LENGTH = 1_000;

  private Visibility() {}

  static boolean isBlock(Element element) {
    return BLOCKS.contains(element.normalName());
  }

  static boolean isHeading(Element element) {
    return headingLevel(element) > 0;
  }

  /** From 1 to 6, or 0 if the element is no heading. */
  static int headingLevel(Element element) {
    String name = element.normalName();
    if (HEADINGS.contains(name)) {
      return name.charAt(1) - '0';
    }
    String level = element.attr("aria-level");
    return !element.attr("role").equals("heading")
        ? 0
        : level.matches("[1-6]") ? level.charAt(0) - '0' : 2;
  }

  /** Whether browsers do not show an element. */
  static boolean isHidden(Element element) {
    return isSilent(element)
        // Wikipedia hides formulas beside images of them.
        || (!element.normalName().equals("math") && isHiddenByAttribute(element));
  }

  /** Whether an element has no text of the page, even if it is shown. */
  static boolean isSilent(Element element) {
    String name = element.normalName();
    return switch (name) {
      case "template" -> !element.hasAttr("shadowrootmode") && !element.hasAttr("shadowroot");
      case "script" -> !Formula.isFormula(element);
      case "button" -> !opensText(element);
      case "dialog" -> !element.hasAttr("open");
      case "a" -> isSign(element);
      default -> SILENT.contains(name);
    };
  }

  private static boolean isHiddenByAttribute(Element element) {
    if (element.attributesSize() == 0) {
      return false;
    }
    boolean isHidden =
        element.hasAttr("popover")
            || (element.hasAttr("hidden")
                && !element.attr("hidden").equalsIgnoreCase("until-found"))
            // An open dialog hides the page behind it.
            || (element.attr("aria-hidden").equalsIgnoreCase("true")
                && !element.normalName().equals("main"))
            || (HIDING_STYLE.matcher(start(element.attr("style"))).find()
                && !holdsFormula(element));
    return isHidden && !isPanel(element);
  }

  /** As much of a value as is examined, since some elements are examined often. */
  private static String start(String value) {
    return PlainText.shorten(value, EXAMINED_LENGTH);
  }

  private static boolean isPanel(Element element) {
    return PANELS.contains(element.attr("role"))
        || PANEL_NAME.matcher(start(element.className())).find()
        || PANEL_NAME.matcher(start(element.id())).find();
  }

  /** Whether a link is a sign beside a heading, such as "¶", that points to the heading. */
  private static boolean isSign(Element link) {
    return link.attr("href").startsWith("#")
        && link.childrenSize() == 0
        && link.ownText().length() <= 2
        && link.ownText().codePoints().noneMatch(Character::isLetterOrDigit);
  }

  private static boolean holdsFormula(Element element) {
    Element first = element.firstElementChild();
    return first != null && first.normalName().equals("math");
  }

  /** Whether a button is the heading of a part that it opens. */
  private static boolean opensText(Element button) {
    Element first = button.firstElementChild();
    Element outer = button.parent();
    for (int height = 0; height < 3 && outer != null; height++, outer = outer.parent()) {
      if (isHeading(outer)
          || outer.normalName().equals("summary")
          || outer.normalName().equals("dt")) {
        return true;
      }
    }
    return (first != null && isHeading(first))
        || button.className().toLowerCase(Locale.ROOT).contains("accordion");
  }

  /** Whether an element belongs to the frame that a site puts around each of its pages. */
  static boolean isFrame(Element element) {
    String name = element.normalName();
    if (name.equals("nav") || FRAME_ROLES.contains(element.attr("role").toLowerCase(Locale.ROOT))) {
      return true;
    }
    Element parent = element.parent();
    return (name.equals("header") || name.equals("footer"))
        && parent != null
        && parent.normalName().equals("body");
  }
}
