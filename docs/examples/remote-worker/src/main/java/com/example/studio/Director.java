package com.example.studio;

import com.example.studio.JobFormat.Film;
import com.example.studio.JobFormat.Scene;
import io.grapevine.client.JobClient;
import io.grapevine.client.JobId;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.annotation.Profile;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** Submits one job when the studio has started, and prints its result. */
@Component
@Profile("studio")
class Director {
  private final JobClient jobs;

  Director(JobClient jobs) {
    this.jobs = jobs;
  }

  @EventListener(ApplicationReadyEvent.class)
  void orderFilm() {
    JobId id = jobs.submit("render", new Scene("sunrise", 240));
    jobs.result(id).thenAccept(result -> System.out.println("Received " + result.as(Film.class)));
    System.out.println("Waiting for job " + id);
  }
}
