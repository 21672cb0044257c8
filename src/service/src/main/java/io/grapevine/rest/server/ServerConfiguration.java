package io.grapevine.rest.server;

import io.grapevine.files.TemporaryFolders;
import io.grapevine.job.TraceParent;
import io.grapevine.observability.TraceRelay;
import io.grapevine.rest.ClientConnection;
import io.grapevine.rest.ClientMemory;
import io.grapevine.rest.HeldConnections;
import io.grapevine.rest.RestProperties;
import io.grapevine.rest.problem.ProblemErrorReportValve;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletResponse;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.core.StandardHost;
import org.apache.coyote.ProtocolHandler;
import org.apache.tomcat.util.threads.VirtualThreadExecutor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.http.MediaType;
import org.springframework.web.accept.HeaderContentNegotiationStrategy;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.filter.ShallowEtagHeaderFilter;
import org.springframework.web.servlet.config.annotation.ContentNegotiationConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** The filters around Spring MVC and the settings of the web server. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(RestProperties.class)
class ServerConfiguration {
  /**
   * The Content Security Policy of the web UI at {@code /}, which displays untrusted data. It
   * allows only scripts from this peer, and forbids parsing HTML from strings and embedding the UI
   * in a frame.
   */
  private static final String POLICY =
      "default-src 'self'; img-src 'self' data:; media-src 'self' blob:; object-src 'none';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
          + " require-trusted-types-for 'script'; trusted-types 'none'";

  /**
   * The Content Security Policy of Swagger UI, which holds an API key and displays untrusted text
   * from workers. Swagger UI does not support Trusted Types.
   */
  private static final String SWAGGER_UI_POLICY =
      "default-src 'self'; img-src 'self' data: blob:; media-src 'self' blob:; style-src 'self'"
          + " 'unsafe-inline'; object-src 'none'; base-uri 'none'; form-action 'none';"
          + " frame-ancestors 'none'";

  /** Runs first, also on error dispatches, so that every generated link has the proxy's prefix. */
  @Bean
  FilterRegistrationBean<ForwardedPrefixFilter> forwardedPrefixFilter() {
    return inOrder(0, new ForwardedPrefixFilter());
  }

  @Bean
  TraceRelay traceRelay() {
    return new TraceRelay(
        () ->
            RequestContextHolder.getRequestAttributes() instanceof ServletRequestAttributes it
                ? Optional.ofNullable(it.getRequest().getHeader("traceparent"))
                    .flatMap(TraceParent::parse)
                : Optional.empty());
  }

  @Bean
  FilterRegistrationBean<ForeignRequestFilter> foreignRequestFilter(RestProperties properties) {
    return inOrder(5, new ForeignRequestFilter(properties.allowedHosts()));
  }

  /**
   * Wraps the {@link BodyLimitFilter}, so that a request body's memory is released before the
   * response is sent.
   */
  @Bean
  FilterRegistrationBean<ResponseLimitFilter> responseLimitFilter() {
    return inOrder(7, new ResponseLimitFilter(ClientMemory.OF_PROCESS));
  }

  @Bean
  FilterRegistrationBean<BodyLimitFilter> bodyLimitFilter() {
    return inOrder(10, new BodyLimitFilter(ClientMemory.OF_PROCESS));
  }

  private static <F extends Filter> FilterRegistrationBean<F> inOrder(int place, F filter) {
    var registration = new FilterRegistrationBean<>(filter);
    registration.setOrder(Ordered.HIGHEST_PRECEDENCE + place);
    return registration;
  }

  /**
   * Ignores the charset in {@code Accept}, since JSON is always UTF-8. Otherwise Spring would
   * reject a request for another charset, but only after the job had been submitted.
   */
  @Bean
  WebMvcConfigurer acceptedTypes() {
    HeaderContentNegotiationStrategy header = new HeaderContentNegotiationStrategy();
    return new WebMvcConfigurer() {
      @Override
      public void configureContentNegotiation(ContentNegotiationConfigurer negotiation) {
        negotiation.strategies(
            List.of(
                request ->
                    header.resolveMediaTypes(request).stream()
                        .map(ServerConfiguration::withoutCharset)
                        .toList()));
      }
    };
  }

  private static MediaType withoutCharset(MediaType type) {
    if (type.getParameter("charset") == null) {
      return type;
    }
    Map<String, String> others = new HashMap<>(type.getParameters());
    others.keySet().removeIf("charset"::equalsIgnoreCase);
    return new MediaType(type, others);
  }

  /** Kept-alive connections get the other half: see {@link HttpProtocol}. */
  @Bean
  HeldConnections heldConnections(Environment settings) {
    int limit = ConnectionLimit.of(settings, Runtime.getRuntime().maxMemory());
    return new HeldConnections(limit < 0 ? Integer.MAX_VALUE : limit / 2);
  }

  @Bean
  SecondLoopback secondLoopback() {
    return new SecondLoopback();
  }

  @Bean
  StopDelay stopDelay(ApplicationContext context, RestProperties properties) {
    return new StopDelay(context, properties.stopDelay());
  }

  @Bean
  WebServerFactoryCustomizer<TomcatServletWebServerFactory> connectorCustomizer(
      Environment settings) {
    return factory -> customize(factory, settings);
  }

  /**
   * Configures Tomcat to report connector errors as problems, answer {@code Expect: 100-continue}
   * only when the body is read, accept host names with underscores, limit the number of
   * connections, and start requests in arrival order.
   */
  static void customize(TomcatServletWebServerFactory factory, Environment settings) {
    // By default Spring Boot serves ./public or ./static, and a script placed there could steal the
    // UI's credentials.
    factory.setDocumentRoot(emptyDirectory());
    if (!settings.containsProperty("server.tomcat.basedir")) {
      factory.setBaseDirectory(emptyDirectory());
    }
    factory.setProtocol(HttpProtocol.class.getName());
    factory.addContextCustomizers(
        context -> {
          if (context.getParent() instanceof StandardHost host) {
            host.setErrorReportValveClass(ProblemErrorReportValve.class.getName());
          }
        });
    factory.addContextValves(new ClientConnection.Recorder());
    int maxConnections = ConnectionLimit.of(settings, Runtime.getRuntime().maxMemory());
    factory.addConnectorCustomizers(connector -> configure(connector, maxConnections));
  }

  private static void configure(Connector connector, int maxConnections) {
    // Do not parse bodies as URL-encoded forms. No endpoint accepts one, and curl labels raw
    // payloads with that type by default.
    connector.setParseBodyMethods("");
    connector.setProperty("maxConnections", Integer.toString(maxConnections));
    connector.setProperty("continueResponseTiming", "onRead");
    ProtocolHandler http = connector.getProtocolHandler();
    if (http.getExecutor() instanceof VirtualThreadExecutor threads) {
      http.setExecutor(new OrderedExecutor(threads));
    }
  }

  private static File emptyDirectory() {
    try {
      return TemporaryFolders.create().toFile();
    } catch (IOException full) {
      throw new UncheckedIOException(
          "The directory for temporary files cannot be written. Set java.io.tmpdir.", full);
    }
  }

  @Bean
  FilterRegistrationBean<Filter> pagePolicy() {
    return policy(POLICY, "/", "/index.html", "/page/*");
  }

  @Bean
  FilterRegistrationBean<Filter> swaggerUiPolicy() {
    return policy(SWAGGER_UI_POLICY, "/swagger-ui/*");
  }

  private static FilterRegistrationBean<Filter> policy(String policy, String... paths) {
    var registration =
        new FilterRegistrationBean<Filter>(
            (request, response, chain) -> {
              HttpServletResponse answer = (HttpServletResponse) response;
              answer.setHeader("Content-Security-Policy", policy);
              answer.setHeader("X-Content-Type-Options", "nosniff");
              answer.setHeader("Referrer-Policy", "no-referrer");
              answer.setHeader("Cache-Control", "no-cache");
              chain.doFilter(request, response);
            });
    registration.addUrlPatterns(paths);
    return registration;
  }

  /**
   * Adds ETags to the web UI's files. Their modification time is the same in all builds, so it
   * cannot be used for cache validation.
   */
  @Bean
  FilterRegistrationBean<ShallowEtagHeaderFilter> pageTags() {
    var registration = new FilterRegistrationBean<>(new ShallowEtagHeaderFilter());
    registration.addUrlPatterns("/page/*");
    return registration;
  }
}
