package io.grapevine.starter;

/**
 * Gives the secrets that sign the callbacks of each client. Only the service has this bean, because
 * the secrets are derived from the keys of its HTTP API.
 */
@FunctionalInterface
public interface CallbackSecrets {
  /** The secret as Standard Webhooks writes it. */
  String of(String client);
}
