package io.grapevine.scraper.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.coordination.JobRequest;
import io.grapevine.coordination.PayloadError;
import io.grapevine.coordination.Submission;
import io.grapevine.job.Job;
import io.grapevine.job.JobEvent;
import io.grapevine.job.JobId;
import io.grapevine.job.JobSpec;
import io.grapevine.job.WorkType;
import io.grapevine.job.batch.BatchPlan;
import io.grapevine.job.data.JsonText;
import io.grapevine.rest.RestTest;
import io.grapevine.scraper.worker.CrawlPlan;
import io.grapevine.scraper.worker.CrawlScope;
import io.grapevine.testing.FakeCoordinationService;
import io.grapevine.testing.JobSamples;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Import;
import tools.jackson.databind.JsonNode;

@Import(CrawlsApi.class)
@Tag("slow")
class CrawlsTest extends RestTest {
  private static final JobId ID = JobSamples.job(7);
  private static final String PATH = "/api/v1/crawls";

  private static Submission accepted() {
    return new Submission.Accepted(Job.submitted(submitted()));
  }

  private static JobEvent.Submitted submitted() {
    JobSpec spec =
        new JobSpec(
            ID,
            new WorkType("web-scrape"),
            CrawlPlan.payload(1, 9, CrawlScope.HOST, List.of("https://example.com/"), ""),
            JobSamples.OPTIONS,
            null,
            "ada");
    return new JobEvent.Submitted(ID, JobSamples.START, spec, JobSamples.peer(1));
  }

  private HttpResponse<String> submitLines(String query, String lines) throws Exception {
    return send(
        to(PATH + query).header("Content-Type", "text/plain").POST(BodyPublishers.ofString(lines)));
  }

  private static String lines(JobRequest request) {
    return new String(request.payload().bytes().array(), UTF_8);
  }

  @Test
  void crawlIsABatchOfItsStartPages() throws Exception {
    service.given(submitted());
    service.answerNext(accepted());

    HttpResponse<String> answer =
        post(
            PATH + "?timeout=PT5M&label=team=a",
            """
            {"urls":["https://Example.com#top","https://example.com/","http://a.example/x"],
             "depth":2,"maxPages":50,"scope":"DOMAIN","sitemap":null,
             "page":{"headers":{"Accept":"a/b"}}}
            """,
            "Idempotency-Key",
            "k");
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    assertThat(header(answer, "Location")).isEqualTo(PATH + "/" + ID);
    assertThat(json(answer).path("items").asInt()).isEqualTo(1);
    JobRequest request = service.requests().getLast();
    assertThat(request.type().name()).isEqualTo("web-scrape");
    assertThat(request.options().timeout()).isEqualTo(Duration.ofMinutes(5));
    assertThat(request.options().labels()).containsEntry("team", "a");
    assertThat(request.idempotencyKey()).isEqualTo("k");
    assertThat(lines(request))
        .isEqualTo(
            """
            {"url":"https://example.com/","headers":{"Accept":"a/b"}}
            {"url":"http://a.example/x","headers":{"Accept":"a/b"}}
            """);
    BatchPlan.Growth limits = CrawlPlan.of(request.payload()).growth();
    assertThat(limits.maxDepth()).isEqualTo(2);
    assertThat(limits.maxItems()).isEqualTo(50);
    assertThat(request.payload().mediaType()).endsWith("scope=DOMAIN");
  }

  @Test
  void bodyCanHaveOneUrlPerLine() throws Exception {
    service.answerNext(accepted());
    String urls =
        IntStream.range(0, 5_000)
            .mapToObj(i -> "http://example.com/" + i)
            .collect(Collectors.joining("\r\n", "", "\r\n\r\n"));
    HttpResponse<String> answer = submitLines("?depth=0&maxPages=6000&sitemap=true", urls);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
    JobRequest request = service.requests().getLast();
    assertThat(lines(request))
        .startsWith(
            """
            {"url":"http://example.com/robots.txt"}
            {"url":"http://example.com/sitemap.xml"}
            {"url":"http://example.com/0"}
            """)
        .hasLineCount(5_002);
    BatchPlan.Growth limits = CrawlPlan.of(request.payload()).growth();
    assertThat(limits.maxDepth()).isZero();
    assertThat(limits.maxItems()).isEqualTo(6_000);
  }

  @Test
  void oneAnswerNamesAllErrors() throws Exception {
    JsonNode problem =
        problem(
            post(
                PATH,
                """
                {"urls":["https://example.com/","/a",1],"depth":-1,"maxPages":"x","scope":"host",
                 "colour":"red","page":{"url":"x"}}
                """),
            400,
            "invalid-job",
            "Invalid job");
    assertThat(problem.path("errors").valueStream().map(error -> error.path("pointer").asString()))
        .containsExactlyInAnyOrder(
            "/urls/1", "/urls/2", "/depth", "/maxPages", "/scope", "/colour", "/page/url");
    assertThat(problem.path("errors").findValuesAsString("detail"))
        .contains("must be HOST, DOMAIN or ANY");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void settingsThatAreNestedTooDeeplyAreRefused() throws Exception {
    String deep = "[".repeat(JsonText.MAX_DEPTH) + "]".repeat(JsonText.MAX_DEPTH);
    String crawl = "{\"urls\":[\"http://a.example/\"],\"page\":{\"a\":%s}}".formatted(deep);

    problem(post(PATH, crawl), 400, "malformed-json", "Malformed JSON");
  }

  @Test
  void malformedCrawlIsRefused() throws Exception {
    problem(post(PATH, "{}"), 400, "invalid-job", "Invalid job");
    problem(post(PATH, "{\"urls\":[]}"), 400, "invalid-job", "Invalid job");
    problem(post(PATH, "[1]"), 400, "malformed-json", "Malformed JSON");
    problem(submitLines("", ""), 400, "invalid-job", "Invalid job");
    problem(submitLines("", "example.com\n"), 400, "invalid-job", "Invalid job");
    problem(
        submitLines("?maxPages=1", "http://a.example/\nhttp://b.example/"),
        400,
        "invalid-job",
        "Invalid job");
    problem(submitLines("?depth=x", "http://a.example/"), 400, "invalid-job", "Invalid job");
    problem(
        submitLines("?type=echo", "http://a.example/"), 400, "invalid-request", "Invalid request");
    problem(
        submitLines("?timeout=5", "http://a.example/"), 400, "invalid-request", "Invalid request");
    assertThat(service.requests()).isEmpty();
  }

  @Test
  void secretHeadersAreNotSentToUnknownSites() throws Exception {
    String crawl =
        "{\"urls\":[\"http://a.example/\"],\"scope\":\"%s\",\"page\":{\"headers\":{\"User-Agent\":\"x\",\"Cookie\":\"x\"}}}";
    JsonNode problem =
        problem(post(PATH, crawl.formatted("ANY")), 400, "invalid-job", "Invalid job");
    assertThat(problem.path("errors").size()).isEqualTo(1);
    assertThat(problem.path("errors").get(0).path("pointer").asString())
        .isEqualTo("/page/headers/Cookie");
    service.answerNext(accepted());
    assertThat(post(PATH, crawl.formatted("HOST")).statusCode()).isEqualTo(202);
  }

  @Test
  void settingsThatDoNotFitThePageAreNamedOnce() throws Exception {
    service.answerNext(
        new Submission.InvalidPayload(
            List.of(
                new PayloadError("/0/headers", "must be an object"),
                new PayloadError("/1/headers", "must be an object"))));
    JsonNode problem =
        problem(
            post(PATH, "{\"urls\":[\"http://a.example/\"],\"page\":{\"headers\":1}}"),
            400,
            "invalid-job",
            "Invalid job");
    assertThat(problem.path("errors").size()).isEqualTo(1);
    assertThat(problem.path("errors").get(0).path("pointer").asString()).isEqualTo("/page/headers");
  }

  @Test
  void pagesAreStreamed() throws Exception {
    service.given(submitted());
    service.givenChildren(
        FakeCoordinationService.child(1, "7"), FakeCoordinationService.child(2, "[\n8]"));
    service.cancel(ID, "This ends the stream.");
    HttpResponse<String> answer = get(PATH + "/" + ID + "/results?follow=true");
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(header(answer, "Content-Type")).startsWith("application/x-ndjson");
    assertThat(answer.body())
        .isEqualTo("{\"item\":1,\"result\":7}\n{\"item\":2,\"result\":[ 8]}\n");
    problem(get(PATH + "/" + JobSamples.job(8)), 404, "batch-not-found", "Batch not found");
    problem(
        post(PATH + "/" + JobSamples.job(8) + "/cancel", ""),
        404,
        "batch-not-found",
        "Batch not found");
  }
}
