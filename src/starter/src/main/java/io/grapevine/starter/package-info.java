/**
 * Builds a peer from the settings.
 *
 * <p>The {@code *Properties} records are the settings. {@link io.grapevine.starter.SettingsCheck}
 * validates them before anything starts, so the rest of the code can trust them. {@link
 * io.grapevine.starter.PeerAutoConfiguration} declares the beans of a peer, and {@link
 * io.grapevine.starter.PeerFactory} assembles and starts it.
 *
 * <p>A peer runs in one of two places. In Grapevine's own service, {@link
 * io.grapevine.service.ServiceConfiguration} and the hooks in {@code META-INF/spring.factories}
 * apply, and may change the whole process. Inside another application, {@link
 * io.grapevine.starter.EmbeddedConfiguration} applies instead. The plain jar has no {@code
 * spring.factories}, and its beans must leave the application's behaviour alone.
 */
@NullMarked
package io.grapevine.starter;

import org.jspecify.annotations.NullMarked;
