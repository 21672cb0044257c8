package io.grapevine.scraper.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grapevine.job.Content;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.work.HostPlan;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A crawl: a batch of pages that grows by their links. Its payload has the start pages, one per
 * line, and its media type has the limits. The key of a page is its URL in normal form.
 *
 * <p>A start page that redirects to another site brings that site into the scope. The plan keeps no
 * state for that: links within the site of a page are followed, and only such a start page leads
 * out of the scope.
 *
 * <p>A robots.txt or a sitemap index may name a sitemap outside of the scope (sitemaps.org, "Cross
 * Submits"). That sitemap is fetched, but its host does not come into the scope. Its key remembers
 * which site has named it, as in {@code https://cdn.example/map.xml#sitemap-of=example.com}.
 */
public final class CrawlPlan extends HostPlan {
  /** Most pages of any crawl. Also more links than any page can be away from a start page. */
  public static final int MAX_PAGES = Growth.MAX_ITEMS;

  /** Reason for a link that seems endless. */
  public static final String REPETITION = "REPETITION";

  /** Reason for a page that was read in part. */
  public static final String TRUNCATED = "TRUNCATED";

  private static final String TYPE = "application/vnd.grapevine.crawl+x-ndjson";
  private static final Pattern FORM =
      Pattern.compile(
          Pattern.quote(TYPE) + ";depth=([0-9]{1,9});pages=([0-9]{1,9});scope=([A-Z]+)");

  /** Each page begins with this and its URL, which has no escapes. */
  private static final String HEAD = "{\"url\":\"";

  /** Follows the URL of a sitemap outside of the scope, and precedes the site that named it. */
  private static final String SITEMAP_OF = "#sitemap-of=";

  /** A line of a robots.txt. */
  private static final Pattern SITEMAP_LINE =
      Pattern.compile("(?im)^[ \\t]*+sitemap[ \\t]*+:[ \\t]*+(\\S++)");

  /** Files that have no links, and are large or many. */
  private static final Pattern MEDIA =
      Pattern.compile(
          "(?i)(?![^?]*\\.xml\\.gz(?:\\?|$))[^?]*\\.(?:avi|bmp|bz2|css|dmg|exe|gif|gz|ico|iso|jpe?g|js|m4a|m4v|mov|mp3|mp4|mpe?g"
              + "|ogg|png|rar|svg|tar|tiff?|wav|webm|webp|woff2?|xz|zip|7z)(?:\\?.*)?");

  /** Sitemaps name packed sitemaps. */
  private static final Pattern PACKED = Pattern.compile("(?i)[^?]*(?<!\\.tar)\\.gz(?:\\?.*)?");

  private final Growth growth;
  private final CrawlScope scope;

  /** The URLs of the start pages, their origins, and their sites. */
  private final Set<String> starts;

  private final Set<String> origins;
  private final Set<String> sites;

  /** The sites that have a start page with an https URL. */
  private final Set<String> secureSites;

  /** What a page has after its URL: at the host of a start page, and elsewhere. */
  private final String tail;

  private final String tailWithoutSecrets;

  /** What a result says about further pages. */
  private static final class Result {
    final List<String> links = new ArrayList<>();
    Optional<String> finalUrl = Optional.empty();
    String kind = "";
    boolean isTruncated;
    boolean isSitemapIndex;
    boolean isError;

    /** Whether it is a page in place of a robots.txt or sitemap that the site does not have. */
    boolean isSubstituteFor(String url) {
      return kind.equals("HTML")
          && (url.endsWith(PageUrl.ROBOTS)
              || url.endsWith(PageUrl.SITEMAP)
              || url.contains(SITEMAP_OF));
    }

    /** The normal form of the address that answered the request for this URL. */
    String address(String url) {
      return SessionIds.removedFrom(List.of(finalUrl.orElse(url))).getFirst();
    }
  }

  private CrawlPlan(Matcher form, List<String> start) {
    // Sites have dead links, so a page that cannot be fetched does not make a crawl fail.
    this.growth = new Growth(Integer.parseInt(form.group(2)), Integer.parseInt(form.group(1)));
    this.scope = CrawlScope.valueOf(form.group(3));
    this.starts = start.stream().map(this::key).collect(Collectors.toSet());
    this.origins = starts.stream().map(PageUrl::origin).collect(Collectors.toSet());
    this.sites = starts.stream().map(PageUrl::site).collect(Collectors.toSet());
    this.secureSites =
        starts.stream().filter(CrawlPlan::isSecure).map(PageUrl::site).collect(Collectors.toSet());
    this.tail = start.isEmpty() ? "" : start.getFirst().substring(urlEnd(start.getFirst()));
    this.tailWithoutSecrets = start.isEmpty() ? "" : withoutSecrets(tail);
  }

  private static String withoutSecrets(String tail) {
    JsonNode page = JsonMapper.shared().readTree(HEAD + tail);
    if (page.path("headers") instanceof ObjectNode headers) {
      headers.retain(
          headers.propertyNames().stream()
              .filter(
                  name ->
                      WebScrapeHandler.HEADERS_FOR_ALL_SITES.contains(
                          name.toLowerCase(Locale.ROOT)))
              .toList());
    }
    return page.toString().substring(HEAD.length());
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
   * @param maxPages most pages, start pages included
   * @param urls of the start pages in normal form
   * @param settings what each page's payload has beside its URL: members of a JSON object, or none
   */
  public static Content payload(
      int depth, int maxPages, CrawlScope scope, List<String> urls, String settings) {
    String tail = (settings.isEmpty() ? "\"" : "\",") + settings + "}\n";
    String lines = urls.stream().map(url -> HEAD + url + tail).collect(Collectors.joining());
    String type = "%s;depth=%s;pages=%s;scope=%s".formatted(TYPE, depth, maxPages, scope);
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

  /** Secret headers go only where the client has sent them, or to the same host over https. */
  @Override
  public String item(String url) {
    String origin = PageUrl.origin(url);
    boolean isTrusted =
        origins.contains(origin) || origins.contains(origin.replace("https:", "http:"));
    return HEAD + url + (isTrusted ? tail : tailWithoutSecrets);
  }

  /** Broken links often redirect to one error page. They have no alias, so each keeps its line. */
  @Override
  public Optional<String> alias(String page, String json) {
    String url = key(page);
    Result result = read(json, false);
    return Optional.of(result.address(url))
        .filter(address -> !address.equals(url) && !result.isError && !result.isSubstituteFor(url));
  }

  /** The links of a page. Those of a sitemap are no deeper than the sitemap. */
  @Override
  public List<Further> further(String page, String json) {
    String url = key(page);
    boolean isRobots = url.equals(PageUrl.origin(url) + PageUrl.ROBOTS);
    Result result = read(json, isRobots);
    boolean isSitemap = isRobots || result.kind.equals("SITEMAP");
    boolean namesSitemaps = (isRobots && !result.isSubstituteFor(url)) || result.isSitemapIndex;
    String address = result.address(url);
    String home = home(url, result);
    List<String> normal =
        result.links.stream().flatMap(link -> PageUrl.normalised(link).stream()).toList();
    List<String> links =
        SessionIds.removedFrom(normal).stream()
            .map(link -> secured(link, address))
            .filter(link -> namesSitemaps || isInScope(PageUrl.site(link), home))
            .filter(
                link ->
                    !MEDIA.matcher(link).matches() || (isSitemap && PACKED.matcher(link).matches()))
            .toList();
    List<Further> further = new ArrayList<>();
    if (result.isTruncated) {
      further.add(Further.leftOut(url, TRUNCATED));
    }
    Predicate<String> isEndless = CrawlerTraps.in(address, links);
    for (String link : withFoldersFirst(links)) {
      String key = isInScope(PageUrl.site(link), home) ? link : link + SITEMAP_OF + home;
      further.add(
          isEndless.test(link) ? Further.leftOut(link, REPETITION) : new Further(key, !isSitemap));
    }
    return further;
  }

  /** The site that is in the scope for the links of this page, besides those of the start pages. */
  private String home(String url, Result result) {
    int owner = url.indexOf(SITEMAP_OF);
    if (owner >= 0) {
      return url.substring(owner + SITEMAP_OF.length());
    }
    boolean movesScope = starts.contains(url) && !result.isSubstituteFor(url);
    return PageUrl.site(movesScope ? result.address(url) : url);
  }

  /**
   * Moves {@code /docs} to the end if there is also {@code /docs/}. The former usually redirects to
   * the latter, and the results keep the line that comes first.
   */
  private static List<String> withFoldersFirst(List<String> links) {
    Set<String> all = new HashSet<>(links);
    return links.stream().sorted(Comparator.comparing(link -> all.contains(link + "/"))).toList();
  }

  private static Result read(String text, boolean isRobots) {
    Result result = new Result();
    // Not as a tree, which a worker could make many times as large as its text.
    try (JsonParser json = JsonMapper.shared().createParser(text)) {
      json.nextToken();
      while (json.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = json.currentName();
        JsonToken value = json.nextToken();
        if (name.equals("links") && value == JsonToken.START_ARRAY) {
          while (json.nextToken() != JsonToken.END_ARRAY) {
            result.links.add(json.getString());
            json.skipChildren();
          }
        } else if (name.equals("kind")) {
          result.kind = json.getString();
        } else if (name.equals("finalUrl")) {
          result.finalUrl = PageUrl.normalised(json.getString());
        } else if (name.equals("truncated")) {
          result.isTruncated = value == JsonToken.VALUE_TRUE;
        } else if (name.equals("sitemapIndex")) {
          result.isSitemapIndex = value == JsonToken.VALUE_TRUE;
        } else if (name.equals("statusCode")) {
          result.isError = !json.getString().startsWith("2");
        } else if (name.equals("text") && isRobots) {
          SITEMAP_LINE
              .matcher(json.getString())
              .results()
              .forEach(line -> result.links.add(line.group(1)));
        }
        json.skipChildren();
      }
    } catch (JacksonException notJson) {
      // What was read until here counts.
    }
    return result;
  }

  private static boolean isSecure(String url) {
    return url.startsWith("https:");
  }

  /**
   * A link that leads over http to a site that is known to have https. It is followed over https,
   * so that the page is fetched once, and with the client's cookies.
   */
  private String secured(String link, String page) {
    if (isSecure(link)) {
      return link;
    }
    String site = PageUrl.site(link);
    return secureSites.contains(site) || (isSecure(page) && site.equals(PageUrl.site(page)))
        ? "https" + link.substring("http".length())
        : link;
  }

  /**
   * @param home the site of the page that has the link
   */
  private boolean isInScope(String site, String home) {
    return switch (scope) {
      case ANY -> true;
      case HOST -> site.equals(home) || sites.contains(site);
      case DOMAIN -> site.equals(home) || site.endsWith("." + home) || isBelowSite(site);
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
