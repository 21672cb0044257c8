package io.grapevine.rest.access;

import java.time.InstantSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authorization.AuthorityAuthorizationManager;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.config.observation.SecurityObservationSettings;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.jwt.JwtTypeValidator;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.AnonymousAuthenticationFilter;
import org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerMapping;

/** Configures the security filter chain, which also protects the management port. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(AccessProperties.class)
class AccessConfiguration {

  @Bean
  Access access(AccessProperties properties) {
    return new Access(properties);
  }

  @Bean
  Tokens tokens(Access access, LoginStore logins) {
    return new Tokens(access, logins, InstantSource.system());
  }

  @Bean
  AccessRules accessRules(
      @Qualifier("requestMappingHandlerMapping")
          ObjectProvider<RequestMappingHandlerMapping> mapping) {
    return new AccessRules(() -> mapping.getObject().getHandlerMethods());
  }

  @Bean
  AuthenticationManager keyCheck(
      Access access,
      ObjectProvider<JwtDecoder> issuer,
      ObjectProvider<JwtAuthenticationConverter> converter) {
    return new KeyCheck(
        access, issuer.getIfAvailable(), converter.getIfAvailable(JwtAuthenticationConverter::new));
  }

  /**
   * Accepts the {@code at+jwt} access token type (RFC 9068 section 2.1), which Spring Security
   * rejects by default.
   */
  @Bean
  JwtTypeValidator tokenTypes() {
    var types = new JwtTypeValidator("JWT", "at+jwt", "application/at+jwt");
    types.setAllowEmpty(true);
    return types;
  }

  /**
   * Turns off Spring Security's observations, since each request is already measured as a whole.
   */
  @Bean
  SecurityObservationSettings observedDecisions() {
    return SecurityObservationSettings.noObservations();
  }

  @Bean
  SecurityFilterChain securityFilters(
      HttpSecurity http,
      Access access,
      AccessRules rules,
      AuthenticationManager keyCheck,
      Tokens tokens) {
    AccessProblems problems = new AccessProblems(rules);
    http
        // CSRF tokens are not needed: browsers never attach a key automatically, and
        // ForeignRequestFilter rejects cross-site requests.
        .csrf(AbstractHttpConfigurer::disable)
        .logout(AbstractHttpConfigurer::disable)
        .requestCache(AbstractHttpConfigurer::disable)
        .sessionManagement(
            sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.STATELESS))
        .headers(
            headers ->
                headers.contentSecurityPolicy(
                    policy -> policy.policyDirectives("frame-ancestors 'none'")))
        .exceptionHandling(
            answers -> answers.authenticationEntryPoint(problems).accessDeniedHandler(problems))
        .authorizeHttpRequests(
            calls ->
                calls
                    .anyRequest()
                    .access(
                        (caller, call) -> {
                          AccessLevel needed = rules.neededFor(call.getRequest());
                          return needed == null
                              ? new AuthorizationDecision(true)
                              : AuthorityAuthorizationManager.hasAuthority(needed.authority())
                                  .authorize(caller, call);
                        }));
    http.addFilterBefore(
        new KeyFilter(access, keyCheck, tokens, new GuessLimit(InstantSource.system()), problems),
        AnonymousAuthenticationFilter.class);
    return http.build();
  }
}
