package io.grapevine.scraper.page.html;

/** Why a part of a document is missing in its result. */
public enum Omission {
  BYTES("The body is damaged, its connection broke, or it is longer than maxBytes."),
  TAGS("The document has more tags than are read. Its end is missing."),
  TEXT("The text is longer than a result may be, or the rest of it cannot be read."),
  LINKS("Links are missing: they have more than 2048 characters, or a result has no room for all."),
  IMAGES("The document has more images than a result may have. The last ones are missing."),
  ENTRIES("The feed has more entries than a result may have. The last ones are missing.");

  private final String detail;

  Omission(String detail) {
    this.detail = detail;
  }

  /** The reason for people. */
  public String detail() {
    return detail;
  }
}
