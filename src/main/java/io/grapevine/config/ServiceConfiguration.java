package io.grapevine.config;

import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/**
 * What Grapevine does only in a process of its own: it prints where it listens, lets the command
 * line find it, and may end the process.
 */
@Configuration(proxyBeanMethods = false)
@Import({AddressPublisher.class, DuplicatePeerShutdown.class, ReadyMessage.class})
public class ServiceConfiguration {}
