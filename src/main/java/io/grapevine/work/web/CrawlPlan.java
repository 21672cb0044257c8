package io.grapevine.work.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.BatchPlan;
import io.grapevine.job.Content;
import io.grapevine.work.HostPlan;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.json.JsonMapper;

/**
 * A crawl: a batch of pages that grows by their links. Its payload has the start pages, one per
 * line, and its media type has the limits. The key of a page is its URL in normal form.
 */
public final class CrawlPlan extends HostPlan {
  /** Most pages of any crawl. Also more links than any page can be away from a start page. */
  public static final int PAGES_MAX = Growth.ITEMS_MAX;

  private static final String TYPE = "application/vnd.grapevine.crawl+x-ndjson";
  private static final Pattern FORM =
      Pattern.compile(
          Pattern.quote(TYPE) + ";depth=([0-9]{1,9});pages=([0-9]{1,9});scope=([A-Z]+)");

  /** Each page begins with this and its URL, which has no escapes. */
  private static final String HEAD = "{\"url\":\"";

  /** A line of a robots.txt. */
  private static final Pattern SITEMAP_LINE =
      Pattern.compile("(?im)^[ \\t]*+sitemap[ \\t]*+:[ \\t]*+(\\S++)");

  /** Files that have no links, and are large or many. */
  private static final Pattern MEDIA =
      Pattern.compile(
          "(?i)(?![^?]*\\.xml\\.gz(?:\\?|$))[^?]*\\.(?:avi|bmp|bz2|css|dmg|exe|gif|gz|ico|iso|jpe?g|js|m4a|m4v|mov|mp3|mp4|mpe?g"
              + "|ogg|png|rar|svg|tar|tiff?|wav|webm|webp|woff2?|xz|zip|7z)(?:\\?.*)?");

  private final Growth growth;
  private final Scope scope;

  /** The sites of the start pages, and whether all of these have https URLs. */
  private final Set<String> sites;

  private final boolean https;

  /** What each page has after its URL. */
  private final String tail;

  private CrawlPlan(Matcher form, List<String> start) {
    // Sites have dead links, so a page that cannot be fetched does not make a crawl fail.
    this.growth =
        new Growth(Integer.parseInt(form.group(2)), Integer.parseInt(form.group(1)), "url", true);
    this.scope = Scope.valueOf(form.group(3));
    this.sites = start.stream().map(this::key).map(PageUrl::site).collect(Collectors.toSet());
    this.https = start.stream().allMatch(page -> key(page).startsWith("https:"));
    this.tail = start.isEmpty() ? "" : start.getFirst().substring(urlEnd(start.getFirst()));
  }

  /** The plan for a batch of pages, which may be a crawl. */
  public static BatchPlan of(Content pages) {
    Matcher form = FORM.matcher(pages.mediaType());
    return form.matches()
        ? new CrawlPlan(form, pages.bytes().text().lines().toList())
        : new HostPlan();
  }

  /** Whether the payload is that of a crawl. */
  public static boolean isCrawl(Content payload) {
    return payload.mediaType().startsWith(TYPE);
  }

  /**
   * The payload of a crawl.
   *
   * @param depth how many links a page may be away from a start page
   * @param pagesMax most pages, start pages included
   * @param urls of the start pages in normal form
   * @param settings what each page's payload has beside its URL: members of a JSON object, or none
   */
  public static Content payload(
      int depth, int pagesMax, Scope scope, List<String> urls, String settings) {
    String tail = (settings.isEmpty() ? "\"" : "\",") + settings + "}\n";
    String lines = urls.stream().map(url -> HEAD + url + tail).collect(Collectors.joining());
    String type = "%s;depth=%d;pages=%d;scope=%s".formatted(TYPE, depth, pagesMax, scope);
    return Content.of(type, lines.getBytes(UTF_8));
  }

  @Override
  public Growth growth() {
    return growth;
  }

  @Override
  public String key(String page) {
    return page.substring(HEAD.length(), urlEnd(page));
  }

  private static int urlEnd(String page) {
    return page.indexOf('"', HEAD.length());
  }

  @Override
  public String item(String url) {
    return HEAD + url + tail;
  }

  /** The links of a page. Those of a sitemap are no deeper than the sitemap. */
  @Override
  public List<Further> further(String page, String result) {
    boolean isRobots = key(page).endsWith(PageUrl.ROBOTS);
    boolean isSitemap = isRobots;
    List<String> links = new ArrayList<>();
    // Not as a tree, which a worker could make many times as large as its text.
    try (JsonParser json = JsonMapper.shared().createParser(result)) {
      json.nextToken();
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = json.currentName();
        JsonToken value = json.nextToken();
        if (name.equals("links") && value == JsonToken.START_ARRAY) {
          while (json.nextToken() != JsonToken.END_ARRAY) {
            follow(json.getString(), links);
            json.skipChildren();
          }
        } else if (name.equals("kind")) {
          isSitemap |= json.getString().equals("SITEMAP");
        } else if (name.equals("text") && isRobots) {
          SITEMAP_LINE
              .matcher(json.getString())
              .results()
              .forEach(one -> follow(one.group(1), links));
        }
        json.skipChildren();
      }
    } catch (JacksonException notJson) {
      // What was read until here counts.
    }
    boolean isDeeper = !isSitemap;
    return links.stream().map(url -> new Further(url, isDeeper)).toList();
  }

  private void follow(String link, List<String> links) {
    PageUrl.normalised(link).map(this::secured).filter(this::isFollowed).ifPresent(links::add);
  }

  /**
   * A link of a site that was entered over https, and now leads back to it over http. It is
   * followed over https, as browsers do, because the request may have the client's cookies.
   */
  private String secured(String url) {
    return https && url.startsWith("http:") && sites.contains(PageUrl.site(url))
        ? "https" + url.substring("http".length())
        : url;
  }

  /** Whether the crawl follows links to this URL in normal form. */
  private boolean isFollowed(String url) {
    return !MEDIA.matcher(url).matches()
        && switch (scope) {
          case ANY -> true;
          case HOST -> sites.contains(PageUrl.site(url));
          case DOMAIN -> isBelowSite(PageUrl.site(url));
        };
  }

  private boolean isBelowSite(String site) {
    String domain = site;
    while (!sites.contains(domain) && domain.contains(".")) {
      domain = domain.substring(domain.indexOf('.') + 1);
    }
    return sites.contains(domain);
  }
}
