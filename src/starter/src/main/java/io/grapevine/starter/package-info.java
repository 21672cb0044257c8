/**
 * Builds a peer from the settings.
 *
 * <p>The {@code *Properties} records are the settings. {@link
 * io.grapevine.starter.settings.SettingsCheck} validates them before anything starts, so the rest
 * of the code can trust them. {@link io.grapevine.starter.PeerAutoConfiguration} declares the beans
 * of a peer, and {@link io.grapevine.starter.PeerFactory} assembles and starts it.
 *
 * <p>The layers below are {@code settings}, {@code payloads} and {@code transactions}, and above
 * those {@code handlers}. None of them uses this package.
 *
 * <p>These beans share their context with an application, so they must not change its behaviour.
 * {@link io.grapevine.starter.EmbeddedConfiguration} applies in every application except
 * Grapevine's standalone service.
 */
@NullMarked
package io.grapevine.starter;

import org.jspecify.annotations.NullMarked;
