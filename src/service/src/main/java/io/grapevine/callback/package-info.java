/**
 * Notifies clients that their jobs have ended, with webhooks by the <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a> specification. {@link
 * io.grapevine.callback.CallbackSender} decides what is sent when, {@link
 * io.grapevine.callback.WebhookClient} makes one request, and {@code RetrySchedule} says what
 * follows from its result.
 */
@NullMarked
package io.grapevine.callback;

import org.jspecify.annotations.NullMarked;
