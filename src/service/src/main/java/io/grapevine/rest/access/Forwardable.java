package io.grapevine.rest.access;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a call about one job or batch that any peer answers, if need be by forwarding it to the
 * job's requester. The method must take {@code @PathVariable JobId id}, and no body. Other peers
 * can reach no other method.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Forwardable {}
