package io.grapevine.scraper.page;

import java.nio.charset.Charset;

/**
 * Tells single-byte character sets apart that detectors confuse. In the right one, nearly all
 * letters beyond ASCII belong to the alphabet of one language.
 */
final class Alphabets {
  static final Charset WESTERN = Charset.forName("windows-1252");

  private static final double MIN_SHARE = 0.95;

  /** Marks that follow a word in every language. */
  private static final String MARKS = "\u00A0’‘“”„»«›‹…–—•·®™°";

  /** A character set, and letters of a language that it serves; the more frequent first. */
  private static final String[][] LATIN = {
    {"windows-1252", "éèàùçâêîôûëïüœæÿ"},
    {"windows-1252", "äöüßéàè"},
    {"windows-1252", "áéíóúüñçàèòïºª"},
    {"windows-1252", "ãõáéíóúâêôàçüºª"},
    {"windows-1252", "àèéìíîòóùú"},
    {"windows-1252", "åäöéü"},
    {"windows-1252", "æøåéóôüäö"},
    {"windows-1252", "áéíóúýþæöð"},
    {"windows-1250", "ąćęłńóśźż"},
    {"ISO-8859-2", "ąćęłńóśźż"},
    {"windows-1250", "áčďéěíňóřšťúůýžľĺŕôäö"},
    {"ISO-8859-2", "áčďéěíňóřšťúůýžľĺŕôäö"},
    {"windows-1250", "áéíóöőúüű"},
    {"windows-1250", "čćđšž"},
    {"ISO-8859-2", "čćđšž"},
    {"windows-1254", "çğıİöşüâîû"},
    {"windows-1250", "ăâîşţ"},
    {"windows-1257", "ąčęėįšųūž"},
    {"windows-1257", "āčēģīķļņšūž"},
    {"windows-1257", "äöõüšž"},
  };

  /** Detectors take it for Greek or Cyrillic. */
  private static final Charset ARABIC = Encoding.of("windows-1256").orElseThrow();

  private static final String ARABIC_LETTERS = "ءآأؤإئابةتثجحخدذرزسشصضطظعغفقكلمنهوىيپچژگ";

  /** The Arabic article, which nearly every text has. */
  private static final String ARABIC_ARTICLE = "ال";

  private Alphabets() {}

  /**
   * Chooses the character set of a text.
   *
   * @param detected the character set that a detector has guessed
   */
  static Charset choose(byte[] text, Charset detected) {
    if (!isLatin(text)) {
      String arabic = new String(text, ARABIC);
      return arabic.contains(ARABIC_ARTICLE) && share(arabic, ARABIC_LETTERS) > MIN_SHARE
          ? ARABIC
          : detected;
    }
    Charset best = WESTERN;
    double most = MIN_SHARE;
    for (String[] language : LATIN) {
      Charset charset = Charset.forName(language[0]);
      double share = share(new String(text, charset), language[1]);
      if (share > most) {
        most = share;
        best = charset;
      }
    }
    return best;
  }

  /** Whether most bytes beyond ASCII stand beside a letter of ASCII. */
  private static boolean isLatin(byte[] text) {
    int balance = 0;
    for (int index = 0; index < text.length; index++) {
      if (text[index] < 0) {
        boolean isBeside =
            (index > 0 && Character.isLetter(text[index - 1]))
                || (index + 1 < text.length && Character.isLetter(text[index + 1]));
        balance += isBeside ? 1 : -1;
      }
    }
    return balance >= 0;
  }

  /** The share of the characters beyond ASCII in words that are in the alphabet. */
  private static double share(String text, String alphabet) {
    int all = 0;
    int known = 0;
    for (int index = 1; index < text.length(); index++) {
      char character = text.charAt(index);
      if (character >= 0x80
          && (Character.isLetter(character)
              || (Character.isLetter(text.charAt(index - 1)) && MARKS.indexOf(character) < 0))) {
        all++;
        known +=
            alphabet.indexOf(character) >= 0
                    || alphabet.indexOf(Character.toLowerCase(character)) >= 0
                ? 1
                : 0;
      }
    }
    return all == 0 ? 0 : (double) known / all;
  }
}
