package io.grapevine.llm.api;

import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Decodes the slashes in the name of a model. OpenAI's clients ask for the model {@code org/tiny}
 * at {@code /v1/models/org%2Ftiny}, and Spring Security's firewall refuses every path with an
 * encoded slash. Behind this filter the request is the same as one with plain slashes, so the
 * firewall still refuses {@code ..%2F}.
 */
final class EncodedModelNameFilter extends OncePerRequestFilter {

  @Override
  protected void doFilterInternal(
      HttpServletRequest request, HttpServletResponse response, FilterChain chain)
      throws ServletException, IOException {
    String decoded = request.getRequestURI().replaceAll("%2[Ff]", "/");
    chain.doFilter(
        new HttpServletRequestWrapper(request) {
          @Override
          public String getRequestURI() {
            return decoded;
          }
        },
        response);
  }
}
