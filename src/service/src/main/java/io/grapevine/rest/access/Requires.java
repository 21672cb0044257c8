package io.grapevine.rest.access;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * The right that a client needs to call a controller method. Unlike {@code @PreAuthorize}, it is
 * checked in the filter chain, and so before the body is read. A method that needs no key is
 * annotated with {@link jakarta.annotation.security.PermitAll} instead.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Requires {
  AccessLevel value();
}
