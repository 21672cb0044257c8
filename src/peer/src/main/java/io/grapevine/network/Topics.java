package io.grapevine.network;

import io.grapevine.job.WorkType;
import java.util.List;

/** Names of the gossip topics and stream protocols in protocol version 1. */
public final class Topics {
  /** Topic for job outcomes. */
  public static final String OUTCOMES = "/grapevine/1/outcomes";

  /** Topic for peer announcements. */
  public static final String PEERS = "/grapevine/1/peers";

  /** Stream for bids and refusals. */
  public static final String BID_PROTOCOL = "/grapevine/1/bid";

  /** Stream from a requester to a worker, with a channel for each attempt. */
  public static final String WORK_PROTOCOL = "/grapevine/1/work";

  /** Stream on which the receiver of a payload or result fetches its files. */
  public static final String FILES_PROTOCOL = "/grapevine/1/files";

  /**
   * Stream on which a worker asks whether an attempt is still needed; see {@link AttemptChecks}.
   */
  public static final String ATTEMPT_PROTOCOL = "/grapevine/1/attempt";

  /** Stream for reading another peer's ledger. */
  public static final String LEDGER_PROTOCOL = "/grapevine/1/ledger";

  /** Stream on which a worker describes a work type. */
  public static final String WORK_TYPE_PROTOCOL = "/grapevine/1/work-type";

  /** All stream protocols above. */
  public static final List<String> PROTOCOLS =
      List.of(
          BID_PROTOCOL,
          WORK_PROTOCOL,
          FILES_PROTOCOL,
          ATTEMPT_PROTOCOL,
          LEDGER_PROTOCOL,
          WORK_TYPE_PROTOCOL);

  private static final String OFFERS = "/grapevine/1/offers/";

  private Topics() {}

  /** Returns the topic for offers of the given work type. */
  public static String offers(WorkType type) {
    return OFFERS + type.name();
  }

  /** Whether a topic belongs to this protocol. Subscriptions to other topics are not stored. */
  public static boolean isKnown(String topic) {
    return topic.equals(OUTCOMES) || topic.equals(PEERS) || topic.startsWith(OFFERS);
  }
}
