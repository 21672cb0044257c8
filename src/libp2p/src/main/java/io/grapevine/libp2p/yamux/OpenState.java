package io.grapevine.libp2p.yamux;

/** Whether a session can open a stream now. */
public enum OpenState {
  /** A stream can be opened now. */
  READY,
  /** Too many streams are open or unacknowledged. The caller can wait and retry. */
  FULL,
  /** Either side has sent a GoAway, or the session broke. */
  GOING_AWAY,
  /** All stream ids are used up, so a new connection is required. */
  EXHAUSTED,
}
