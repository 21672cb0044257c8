package io.grapevine.libp2p.multistream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.testing.Randomised;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MultistreamSelectTest {
  private static final byte[] HEADER = "\u0013/multistream/1.0.0\n".getBytes(UTF_8);

  private final ByteArrayOutputStream sent = new ByteArrayOutputStream();

  @Test
  void headerAndFirstProposalAreOneWrite() throws Exception {
    List<byte[]> writes = new ArrayList<>();
    OutputStream out =
        new OutputStream() {
          @Override
          public void write(int value) {
            throw new AssertionError("single bytes are slow");
          }

          @Override
          public void write(byte[] source, int offset, int length) {
            writes.add(Arrays.copyOfRange(source, offset, offset + length));
          }
        };
    MultistreamSelect.begin(out, "/a");

    assertThat(writes).containsExactly(bytes("\u0013/multistream/1.0.0\n\u0003/a\n"));
  }

  @Test
  void proposalsAreMadeInOrderUntilOneIsAccepted() throws Exception {
    var in = input(HEADER, "\u0003na\n\u0003/b\nfirst answer");

    assertThat(MultistreamSelect.propose(in, sent, List.of("/a", "/b", "/c"))).contains("/b");
    assertThat(sent.toByteArray()).isEqualTo(concatenate(HEADER, bytes("\u0003/a\n\u0003/b\n")));
    assertThat(in.readAllBytes()).isEqualTo(bytes("first answer"));
  }

  @Test
  void proposalsEndEmptyWhenAllAreRefused() throws Exception {
    var in = input(HEADER, "\u0003na\n\u0003na\n");

    assertThat(MultistreamSelect.propose(in, sent, List.of("/a", "/b"))).isEmpty();
  }

  @Test
  void confirmationSaysWhetherTheProposalWasAccepted() throws Exception {
    assertThat(MultistreamSelect.confirm(input(HEADER, "\u0003/a\n"), "/a")).isTrue();
    assertThat(MultistreamSelect.confirm(input(HEADER, "\u0003na\n"), "/a")).isFalse();
  }

  @Test
  void answerLeavesOptimisticBytesBehindTheProposal() throws Exception {
    var in = input(HEADER, "\u0003/x\n\u0003/a\nearly words");

    assertThat(MultistreamSelect.answer(in, sent, "/a"::equals)).isEqualTo("/a");
    assertThat(sent.toByteArray()).isEqualTo(concatenate(HEADER, bytes("\u0003na\n\u0003/a\n")));
    assertThat(in.readAllBytes()).isEqualTo(bytes("early words"));
  }

  @Test
  void answerRefusesAListAndTheRoleNegotiationOfHolePunching() {
    var in = input(HEADER, "\u0003ls\n\u001d/libp2p/simultaneous-connect\n");

    assertThatThrownBy(() -> MultistreamSelect.answer(in, sent, id -> id.startsWith("/a")))
        .isInstanceOf(EOFException.class);
    assertThat(sent.toByteArray()).isEqualTo(concatenate(HEADER, bytes("\u0003na\n\u0003na\n")));
  }

  @Test
  void reservedMessagesAreNotAcceptedAsProtocolIds() {
    assertThatThrownBy(
            () -> MultistreamSelect.answer(input(HEADER, "\u0003ls\n\u0001\n"), sent, id -> true))
        .isInstanceOf(EOFException.class);
  }

  @Test
  void responderSendsItsHeaderWithoutWaitingForAProposal() {
    assertThatThrownBy(() -> MultistreamSelect.answer(input(HEADER, ""), sent, id -> true))
        .isInstanceOf(EOFException.class);
    assertThat(sent.toByteArray()).isEqualTo(HEADER);
  }

  @Test
  void headerMustComeFirstAndOnce() {
    for (String first : List.of("\u0003/a\n", "\u0003na\n", "\u0013/multistream/2.0.0\n")) {
      assertMalformed(bytes(first));
    }
    assertMalformed(concatenate(HEADER, HEADER));
  }

  @Test
  void answerMustBeTheProposalOrARefusal() {
    for (String answer : List.of("\u0003/b\n", "\u0003ls\n")) {
      assertThatThrownBy(() -> MultistreamSelect.confirm(input(HEADER, answer), "/a"))
          .isInstanceOf(MalformedException.class);
    }
  }

  @Test
  void malformedFramesAreRefused() {
    List<byte[]> frames =
        List.of(
            new byte[] {0},
            new byte[] {(byte) 0x80, 0},
            new byte[] {(byte) 0x81, 0},
            new byte[] {(byte) 0x81, (byte) 0x80, 0},
            new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, 0x7f},
            bytes("\u0003/ab"),
            new byte[] {3, '/', (byte) 0xff, '\n'});
    for (byte[] frame : frames) {
      assertMalformed(frame);
      assertMalformed(concatenate(HEADER, frame));
    }
  }

  @Test
  void longestFrameIsReadAndALongerOneRefusedBeforeItArrives() throws Exception {
    String longest = "/" + "x".repeat(1022);
    MultistreamSelect.begin(sent, longest);
    var in = new ByteArrayInputStream(sent.toByteArray());

    assertThat(MultistreamSelect.answer(in, sent, longest::equals)).isEqualTo(longest);
    assertThatThrownBy(() -> MultistreamSelect.begin(sent, longest + "x"))
        .isInstanceOf(IllegalArgumentException.class);
    // 1025 as a varint, and nothing behind it
    assertMalformed(concatenate(HEADER, new byte[] {(byte) 0x81, 0x08}));
  }

  @Test
  void answerGivesUpAfterThirtyTwoRefusals() throws Exception {
    String bad = "\u0005/bad\n";
    var last = input(HEADER, bad.repeat(31) + "\u0006/good\n");

    assertThat(MultistreamSelect.answer(last, sent, "/good"::equals)).isEqualTo("/good");
    assertThatThrownBy(
            () -> MultistreamSelect.answer(input(HEADER, bad.repeat(32)), sent, "/good"::equals))
        .hasMessageContaining("32 proposals");
  }

  @Test
  void invalidProposalListIsRefused() {
    List<String> many = IntStream.range(0, 33).mapToObj(i -> "/p/" + i).toList();
    for (List<String> proposals :
        List.of(List.<String>of(), many, List.of(""), List.of("na"), List.of("/a\n/b"))) {
      assertThatThrownBy(() -> MultistreamSelect.propose(input(HEADER, ""), sent, proposals))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void bothSidesAgreeOnTheFirstCommonProtocol() {
    Randomised.runs(100)
        .check(
            random -> {
              List<String> offered =
                  random.ints(1 + random.nextInt(6), 0, 12).mapToObj(i -> "/p/" + i).toList();
              Set<String> known =
                  Set.copyOf(random.ints(4, 0, 12).mapToObj(i -> "/p/" + i).toList());
              Optional<String> expected = offered.stream().filter(known::contains).findFirst();

              assertThat(negotiate(offered, known::contains)).isEqualTo(expected);
            });
  }

  /** The reader of a pipe looks once a second, unless the writer flushes. */
  private static final class FlushedPipe extends PipedOutputStream {
    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      super.write(bytes, offset, length);
      flush();
    }
  }

  /** What both sides agree on; empty if the responder refuses everything. */
  private static Optional<String> negotiate(List<String> offered, Predicate<String> supported)
      throws IOException {
    CompletableFuture<String> answered = new CompletableFuture<>();
    Optional<String> agreed;
    try (var toResponder = new FlushedPipe();
        var toDialer = new FlushedPipe();
        var fromDialer = new PipedInputStream(toResponder);
        var fromResponder = new PipedInputStream(toDialer)) {
      Thread.ofVirtual()
          .start(
              () -> {
                try {
                  answered.complete(MultistreamSelect.answer(fromDialer, toDialer, supported));
                } catch (IOException e) {
                  answered.completeExceptionally(e);
                }
              });
      agreed = MultistreamSelect.propose(fromResponder, toResponder, offered);
      if (agreed.isPresent()) {
        assertThat(answered.join()).isEqualTo(agreed.get());
        return agreed;
      }
    }
    // The end of its input ends a responder that waits for a further proposal.
    assertThatThrownBy(answered::join).isInstanceOf(CompletionException.class);
    return agreed;
  }

  @Test
  void randomBytesAreMalformedOrCutShort() {
    Randomised.runs(2000)
        .check(
            random -> {
              byte[] noise = Randomised.bytes(random, 0, 60);
              byte[] input = random.nextBoolean() ? noise : concatenate(HEADER, noise);
              try {
                MultistreamSelect.answer(
                    new ByteArrayInputStream(input), new ByteArrayOutputStream(), "/a"::equals);
              } catch (EOFException e) {
                assertThat(e).hasMessageStartingWith("stream ended");
              } catch (MalformedException e) {
                assertThat(e).hasMessageStartingWith("multistream");
              }
            });
  }

  private static void assertMalformed(byte[] input) {
    assertThatThrownBy(
            () ->
                MultistreamSelect.answer(
                    new ByteArrayInputStream(input), new ByteArrayOutputStream(), "/a"::equals))
        .isInstanceOf(MalformedException.class);
    assertThatThrownBy(() -> MultistreamSelect.confirm(new ByteArrayInputStream(input), "/a"))
        .isInstanceOf(MalformedException.class);
  }

  private static ByteArrayInputStream input(byte[] header, String rest) {
    return new ByteArrayInputStream(concatenate(header, bytes(rest)));
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static byte[] concatenate(byte[] first, byte[] second) {
    return ByteBuffer.allocate(first.length + second.length).put(first).put(second).array();
  }
}
