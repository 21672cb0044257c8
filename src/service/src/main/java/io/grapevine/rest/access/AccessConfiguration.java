package io.grapevine.rest.access;

import io.grapevine.coordination.LoginStore;
import io.grapevine.coordination.channel.PeerHttp;
import java.net.InetAddress;
import java.time.InstantSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.security.authentication.AuthenticationManager;
import org.springframework.security.authorization.AuthorityAuthorizationManager;
import org.springframework.security.authorization.AuthorizationDecision;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configurers.AbstractHttpConfigurer;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.config.observation.SecurityObservationSettings;
import org.springframework.security.oauth2.jwt.JwtDecoder;
import org.springframework.security.oauth2.server.resource.authentication.JwtAuthenticationConverter;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.authentication.AnonymousAuthenticationFilter;

/** The chain of security filters, which also protects the management port. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(AccessProperties.class)
class AccessConfiguration {

  @Bean
  Access access(
      AccessProperties properties, Environment environment, ObjectProvider<JwtDecoder> issuer) {
    InetAddress service = environment.getProperty("server.address", InetAddress.class);
    InetAddress management =
        environment.getProperty("management.server.address", InetAddress.class);
    // No address means all of them; for the management port it means that of the service.
    boolean exposed =
        service == null
            || !service.isLoopbackAddress()
            || (management != null && !management.isLoopbackAddress());
    return new Access(properties, exposed, issuer.getIfAvailable() != null);
  }

  @Bean
  Tokens tokens(Access access, LoginStore logins) {
    return new Tokens(access, logins, InstantSource.system());
  }

  @Bean
  AccessRules accessRules(ObjectProvider<AccessRule> ofFeatures) {
    return new AccessRules(ofFeatures.stream().toList());
  }

  @Bean
  AuthenticationManager keyCheck(
      Access access,
      ObjectProvider<JwtDecoder> issuer,
      ObjectProvider<JwtAuthenticationConverter> converter) {
    return new KeyCheck(
        access, issuer.getIfAvailable(), converter.getIfAvailable(JwtAuthenticationConverter::new));
  }

  /** Requests are measured once, and not again for each decision. */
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
      Tokens tokens,
      UnknownKeys unknownKeys) {
    AccessProblems problems = new AccessProblems(rules);
    http
        // Browsers send no key by themselves, and ForeignRequestFilter refuses other sites.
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
                          Right needed = rules.neededFor(call.getRequest());
                          // The rule for jobs decides these, by the proofs that they have.
                          boolean isForwarded =
                              Access.isForwarded(call.getRequest())
                                  && PeerHttp.jobOf(
                                          call.getRequest().getMethod(),
                                          call.getRequest().getServletPath())
                                      .isPresent();
                          return needed == null || isForwarded
                              ? new AuthorizationDecision(true)
                              : AuthorityAuthorizationManager.hasAuthority(needed.authority())
                                  .authorize(caller, call);
                        }));
    http.addFilterBefore(
        new KeyFilter(
            access,
            keyCheck,
            tokens,
            new GuessLimit(InstantSource.system()),
            unknownKeys,
            problems),
        AnonymousAuthenticationFilter.class);
    return http.build();
  }
}
