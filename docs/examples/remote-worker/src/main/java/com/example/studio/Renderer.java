package com.example.studio;

import com.example.studio.JobFormat.Film;
import com.example.studio.JobFormat.Scene;
import io.grapevine.client.JobHandler;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

/** Stands in for heavy work. Only a worker has this bean. */
@Component
@Profile("worker")
class Renderer {

  @JobHandler("render")
  Film render(Scene scene) {
    System.out.println("Rendering " + scene);
    return new Film(scene.title() + ".mp4", scene.frameCount() / 24);
  }
}
