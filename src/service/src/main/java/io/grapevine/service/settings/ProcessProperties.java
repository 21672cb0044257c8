package io.grapevine.service.settings;

import io.grapevine.starter.settings.Bounds;
import java.util.List;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Work types that run a program.
 *
 * @param commands for each work type the {@code arguments} and the {@code concurrency}, such as
 *     {@code grapevine.process.commands.compress.arguments=gzip,-9}
 */
@ConfigurationProperties("grapevine.process")
public record ProcessProperties(@DefaultValue Map<String, Command> commands) {
  /**
   * One command.
   *
   * @param arguments the program and its arguments; {input} and {output} are replaced by file paths
   * @param concurrency maximum number of concurrent jobs
   */
  public record Command(
      @DefaultValue List<String> arguments, @Bounds(min = 1) @DefaultValue("1") int concurrency) {}
}
