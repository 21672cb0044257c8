package shop;

import io.grapevine.client.JobContext;
import io.grapevine.client.JobHandler;
import jakarta.validation.Valid;
import jakarta.validation.constraints.Min;
import jakarta.validation.constraints.NotNull;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;

/** A worker with a Java handler that takes and returns a record with a file. */
@SpringBootApplication
public class Shop {
  record Order(@NotNull Path terms, @Min(1) int quantity, LocalDate due) {}

  record Invoice(long totalCents, LocalDate due, Path pdf) {}

  @JobHandler("invoice")
  Invoice invoice(@Valid Order order, JobContext job) throws IOException {
    Path pdf = Files.copy(order.terms(), job.folder().resolve("invoice 1.pdf"));
    return new Invoice(40L * order.quantity(), order.due(), pdf);
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Shop.class, arguments);
  }
}
