/**
 * Notifies clients of finished jobs, with webhooks that follow the <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a> specification. {@link
 * io.grapevine.callback.CallbackSender} schedules deliveries, {@link
 * io.grapevine.callback.WebhookClient} sends a single request, and {@code RetrySchedule} decides
 * whether and when to retry.
 */
@NullMarked
package io.grapevine.callback;

import org.jspecify.annotations.NullMarked;
