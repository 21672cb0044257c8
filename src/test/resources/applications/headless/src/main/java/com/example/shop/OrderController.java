package com.example.shop;

import io.grapevine.client.JobClient;
import java.time.Duration;
import org.springframework.boot.CommandLineRunner;
import org.springframework.stereotype.Component;

/** Replaces the example's controller in an application without a web server. */
@Component
record OrderController(JobClient jobs) implements CommandLineRunner {
  @Override
  public void run(String... arguments) throws Exception {
    var id = jobs.submit("quote", new Order("pears", 2));
    System.out.println(jobs.await(id, Duration.ofMinutes(1)).as(Quote.class));
  }
}
