package com.example.shop;

import io.grapevine.client.JobClient;
import io.grapevine.client.JobFailedException;
import io.grapevine.client.JobId;
import io.grapevine.client.JobRejectedException;
import io.grapevine.client.JobStatus;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.springframework.http.HttpStatus;
import org.springframework.http.ProblemDetail;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

@RestController
class OrderController {
  private final JobClient jobs;

  OrderController(JobClient jobs) {
    this.jobs = jobs;
  }

  @PostMapping("/orders")
  CompletableFuture<Quote> order(@RequestBody Order order) {
    JobId id = jobs.job("quote", order).timeout(Duration.ofSeconds(20)).submit();
    return jobs.result(id).thenApply(result -> result.as(Quote.class));
  }

  @ExceptionHandler
  ProblemDetail rejected(JobRejectedException rejected) {
    return problem(rejected.retryAfter().isPresent(), rejected.getMessage());
  }

  @ExceptionHandler
  ProblemDetail failed(JobFailedException failed) {
    return problem(failed.job().status() != JobStatus.FAILED, failed.job().failure().orElse(""));
  }

  private static ProblemDetail problem(boolean isTemporary, String detail) {
    return ProblemDetail.forStatusAndDetail(
        isTemporary ? HttpStatus.SERVICE_UNAVAILABLE : HttpStatus.UNPROCESSABLE_CONTENT, detail);
  }
}
