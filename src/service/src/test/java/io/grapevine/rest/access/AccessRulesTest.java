package io.grapevine.rest.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.grapevine.job.JobId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.context.support.StaticWebApplicationContext;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;

class AccessRulesTest {
  private final AccessRules rules = rulesOf(Orders.class);

  @ParameterizedTest
  @ValueSource(strings = {"/actuator/env", "/actuator/heapdump", "/actuator/configprops/x"})
  void readersSeeNoSettingsAndNoMemory(String path) {
    assertThat(rules.neededFor(new MockHttpServletRequest("GET", path)))
        .isEqualTo(AccessLevel.ADMIN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/actuator", "/actuator/prometheus", "/actuator/metrics/jvm.info"})
  void metersNeedOnlyTheRightMetrics(String path) {
    assertThat(rules.neededFor(new MockHttpServletRequest("GET", path)))
        .isEqualTo(AccessLevel.METRICS);
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /orders/7, READ",
    "HEAD, /orders/7, READ",
    "OPTIONS, /orders/7, READ",
    "GET, /orders/secret, SUBMIT",
    "GET, /orders/%73ecret, SUBMIT",
    "POST, /orders/7, ADMIN",
    "GET, /unknown, ADMIN",
    "POST, /page/app.js, ADMIN",
    "GET, /page/app.js,",
    "GET, /actuator/health/liveness,"
  })
  void callNeedsItsStrictestDeclarationOrElseAdmin(String method, String path, AccessLevel right) {
    assertThat(rules.neededFor(new MockHttpServletRequest(method, path))).isEqualTo(right);
  }

  @Test
  void methodWithoutADeclarationFailsTheStart() {
    assertThatIllegalStateException()
        .isThrownBy(() -> rulesOf(Undeclared.class))
        .withMessageContainingAll("Undeclared#list", "@Requires");
  }

  /** The classes lack {@code @Controller}, so that the scan of other tests does not find them. */
  private static AccessRules rulesOf(Class<?> controller) {
    var context = new StaticWebApplicationContext();
    context.registerSingleton("controller", controller);
    var mapping =
        new RequestMappingHandlerMapping() {
          @Override
          protected boolean isHandler(Class<?> type) {
            return type == controller;
          }
        };
    mapping.setApplicationContext(context);
    mapping.afterPropertiesSet();
    AccessRules rules = new AccessRules(mapping::getHandlerMethods);
    rules.afterSingletonsInstantiated();
    return rules;
  }

  static class Orders {
    @GetMapping("/orders/{id}")
    @Requires(AccessLevel.READ)
    void find(@PathVariable JobId id) {}

    @DeleteMapping("/orders/{id}")
    @Requires(AccessLevel.SUBMIT)
    void delete(@PathVariable JobId id) {}

    @GetMapping("/orders/secret")
    @Requires(AccessLevel.SUBMIT)
    void secret() {}
  }

  static class Undeclared {
    @GetMapping("/orders")
    void list() {}
  }
}
