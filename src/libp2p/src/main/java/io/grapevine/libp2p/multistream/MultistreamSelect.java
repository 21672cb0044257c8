package io.grapevine.libp2p.multistream;

import io.grapevine.libp2p.multiformats.LengthPrefixed;
import io.grapevine.libp2p.multiformats.MalformedException;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Multistream-select over blocking streams. A frame is a varint length, a string and a newline.
 *
 * <p>It reads nothing beyond the negotiation, so the agreed protocol can use the same input. It
 * never flushes: the input streams flush the output before they block, so a reply can be sent
 * together with the first bytes of the protocol. After an exception the stream must be reset.
 */
public final class MultistreamSelect {
  private static final String HEADER = "/multistream/1.0.0";
  private static final String NOT_AVAILABLE = "na";
  private static final String LIST = "ls";

  /**
   * Maximum frame size including the newline, as in other implementations. The length prefix thus
   * has at most two bytes.
   */
  private static final int MAX_BYTES = 1024;

  private static final int MAX_PROPOSALS = 32;

  private MultistreamSelect() {}

  /**
   * Proposes protocols in this order until the remote accepts one.
   *
   * @param proposals 1 to 32 protocol ids
   * @return the accepted protocol; empty if the remote speaks none of them
   * @throws MalformedException if the remote does not speak multistream-select
   */
  public static Optional<String> propose(InputStream in, OutputStream out, List<String> proposals)
      throws IOException {
    if (proposals.isEmpty() || proposals.size() > MAX_PROPOSALS) {
      throw new IllegalArgumentException(proposals.size() + " proposals, expected 1 to 32");
    }
    proposals.forEach(MultistreamSelect::requireProtocolId);
    begin(out, proposals.getFirst());
    readHeader(in);
    for (int i = 0; i < proposals.size(); i++) {
      if (i > 0) {
        out.write(frames(proposals.get(i)));
      }
      if (isAccepted(in, proposals.get(i))) {
        return Optional.of(proposals.get(i));
      }
    }
    return Optional.empty();
  }

  /**
   * Proposes a protocol that the remote is known to support. Protocol data may be written
   * immediately, but {@link #confirm} must be called before anything else is read.
   */
  public static void begin(OutputStream out, String proposal) throws IOException {
    requireProtocolId(proposal);
    out.write(frames(HEADER, proposal));
  }

  /** Reads the response to {@link #begin}. Returns false if the remote rejects the protocol. */
  public static boolean confirm(InputStream in, String proposal) throws IOException {
    readHeader(in);
    return isAccepted(in, proposal);
  }

  /**
   * Answers proposals until one is supported. An {@code ls} request is refused like an unknown
   * protocol.
   *
   * @throws MalformedException if the remote does not speak multistream-select, or its first 32
   *     proposals are not supported
   */
  public static String answer(InputStream in, OutputStream out, Predicate<String> supported)
      throws IOException {
    readHeader(in);
    out.write(frames(HEADER));
    for (int i = 0; i < MAX_PROPOSALS; i++) {
      String proposal = readFrame(in, readLength(in));
      if (proposal.equals(HEADER)) {
        throw new MalformedException("multistream header was received twice");
      }
      if (isProtocolId(proposal) && supported.test(proposal)) {
        out.write(frames(proposal));
        return proposal;
      }
      out.write(frames(NOT_AVAILABLE));
    }
    throw new MalformedException(
        "multistream: none of " + MAX_PROPOSALS + " proposals is supported");
  }

  private static boolean isAccepted(InputStream in, String proposal) throws IOException {
    String answer = readFrame(in, readLength(in));
    if (!answer.equals(proposal) && !answer.equals(NOT_AVAILABLE)) {
      throw new MalformedException("multistream answer is neither the proposal nor 'na'");
    }
    return answer.equals(proposal);
  }

  private static void readHeader(InputStream in) throws IOException {
    int length = HEADER.length() + 1;
    // Check the length first. Otherwise, data from another protocol could be misread as the start
    // of a long frame that never
    // arrives.
    if (readByte(in) != length || !readFrame(in, length).equals(HEADER)) {
      throw new MalformedException("multistream does not begin with its header");
    }
  }

  private static int readLength(InputStream in) throws IOException {
    int length = readByte(in);
    if (length >= 0x80) {
      int high = readByte(in);
      if (high == 0) {
        throw new MalformedException("multistream length is not in its shortest form");
      }
      length = (length & 0x7f) | (high << 7);
    }
    if (length == 0 || length > MAX_BYTES) {
      throw new MalformedException(
          "multistream frame is empty or longer than " + MAX_BYTES + " bytes");
    }
    return length;
  }

  private static int readByte(InputStream in) throws IOException {
    int next = in.read();
    if (next < 0) {
      throw new EOFException("stream ended during protocol negotiation");
    }
    return next;
  }

  private static String readFrame(InputStream in, int length) throws IOException {
    byte[] frame = new byte[length];
    if (in.readNBytes(frame, 0, length) < length) {
      throw new EOFException("stream ended during protocol negotiation");
    }
    if (frame[length - 1] != '\n') {
      throw new MalformedException("multistream frame does not end with a newline");
    }
    try {
      ByteBuffer text = ByteBuffer.wrap(frame, 0, length - 1);
      return StandardCharsets.UTF_8.newDecoder().decode(text).toString();
    } catch (CharacterCodingException e) {
      throw new MalformedException("multistream frame is not UTF-8", e);
    }
  }

  /** Encodes the frames into one array, so that they are sent together. */
  private static byte[] frames(String... texts) {
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    for (String text : texts) {
      frames.writeBytes(LengthPrefixed.frame((text + '\n').getBytes(StandardCharsets.UTF_8)));
    }
    return frames.toByteArray();
  }

  private static void requireProtocolId(String text) {
    if (!isProtocolId(text)) {
      throw new IllegalArgumentException("invalid protocol id: " + text);
    }
  }

  private static boolean isProtocolId(String text) {
    return !text.isEmpty()
        && text.indexOf('\n') < 0
        && !List.of(HEADER, NOT_AVAILABLE, LIST).contains(text)
        && text.getBytes(StandardCharsets.UTF_8).length < MAX_BYTES;
  }
}
