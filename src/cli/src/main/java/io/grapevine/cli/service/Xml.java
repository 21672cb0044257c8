package io.grapevine.cli.service;

/** Writes the elements of launchd's property lists. */
final class Xml {
  private Xml() {}

  /** An element whose content is this text. */
  static String element(String name, Object text) {
    String escaped =
        text.toString().replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    return "<%s>%s</%1$s>".formatted(name, escaped);
  }
}
