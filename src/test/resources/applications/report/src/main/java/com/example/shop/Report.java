package com.example.shop;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;

/** Writes what Spring Boot has configured to report.txt, and ends. */
@SpringBootApplication
public class Report {
  public static void main(String[] arguments) throws IOException {
    try (var context = SpringApplication.run(Report.class, arguments)) {
      var report = ConditionEvaluationReport.get(context.getBeanFactory());
      Set<String> lines = new TreeSet<>(report.getUnconditionalClasses());
      report
          .getConditionAndOutcomesBySource()
          .forEach((source, outcomes) -> lines.add(source + " " + outcomes.isFullMatch()));
      System.getProperties().keySet().forEach(name -> lines.add("system property " + name));
      Files.write(Path.of("report.txt"), lines);
    }
  }
}
