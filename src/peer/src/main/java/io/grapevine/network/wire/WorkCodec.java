package io.grapevine.network.wire;

import static io.grapevine.network.wire.WireFields.require;

import com.google.protobuf.ByteString;
import io.grapevine.job.AwardCredential;
import io.grapevine.job.AwardToken;
import io.grapevine.job.Client;
import io.grapevine.job.Labels;
import io.grapevine.job.LogPiece;
import io.grapevine.job.Progress;
import io.grapevine.job.TraceParent;
import io.grapevine.job.data.Bytes;
import io.grapevine.job.data.Digest;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.ReservationId;
import io.grapevine.libp2p.multiformats.MalformedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the frames of a work stream. */
public final class WorkCodec {
  /** Maximum frame size in bytes, excluding any payloads or results that follow the frame. */
  public static final int MAX_FRAME = 128 << 10;

  /** Maximum number of messages in a frame. */
  private static final int MAX_PARTS = 256;

  private static final int MAX_MEDIA_TYPE_LENGTH = 255;
  private static final int MAX_PROGRESS_MESSAGE_LENGTH = 200;
  private static final int MAX_PERCENT = 100;
  private static final int TOKEN_SIZE = 16;

  private WorkCodec() {}

  /** Encodes a frame, without the length prefix. */
  public static byte[] encode(WorkMessage.Frame frame) {
    WorkFrame.Builder encoded = WorkFrame.newBuilder().setReceipts(optional(frame.receipts()));
    frame.parts().forEach(part -> encoded.addParts(encode(part.channel(), part.message())));
    return encoded.build().toByteArray();
  }

  /** Returns an upper bound on the bytes that a message and its receipt add to a frame. */
  public static long maxSize(WorkMessage message) {
    long usual = MAX_FRAME / MAX_PARTS;
    return usual
        + switch (message) {
          case WorkMessage.Log(LogPiece piece) -> piece.text().size();
          case WorkMessage.Payload it ->
              3L
                  * (it.mediaType().length()
                      + (it.trace() == null ? 0 : it.trace().baggage().length()));
          case WorkMessage.Award it -> 2 * usual * it.labels().size();
          case WorkMessage.Result it -> 3L * it.mediaType().length();
          case WorkMessage.WorkFailure it -> WireFields.failure(it.failure()).getSerializedSize();
          case WorkMessage.Decline _, WorkMessage.Progressed _ -> usual;
          default -> 0;
        };
  }

  private static Part encode(long channel, WorkMessage message) {
    Part.Builder frame = Part.newBuilder().setChannel(channel);
    switch (message) {
      case WorkMessage.Award award -> frame.setAward(encode(award));
      case WorkMessage.Stopping _ -> frame.getStoppingBuilder();
      case WorkMessage.Running(String version) -> frame.getRunningBuilder().setCodeVersion(version);
      case WorkMessage.Reset _ -> frame.setReset(Reset.getDefaultInstance());
      case WorkMessage.Confirmation(boolean hasPayload) ->
          frame.getConfirmationBuilder().setHasPayload(hasPayload);
      case WorkMessage.Decline decline ->
          frame
              .getDeclineBuilder()
              .setReason(WireFields.wireConstant(DeclineReason.class, decline.reason()))
              .setDetail(WireFields.shortened(decline.detail()));
      case WorkMessage.Payload payload -> {
        frame
            .getPayloadBuilder()
            .setMediaType(payload.mediaType())
            .setSize(payload.size())
            .setTicket(payload.ticket());
        if (payload.trace() != null) {
          frame
              .getPayloadBuilder()
              .setTraceparent(ByteString.copyFromUtf8(payload.trace().text()))
              .setBaggage(payload.trace().baggage());
        }
      }
      case WorkMessage.Progressed(Progress it) ->
          frame.getProgressBuilder().setPercent(it.percent()).setMessage(it.message());
      case WorkMessage.Result result ->
          frame
              .getResultBuilder()
              .setMediaType(result.mediaType())
              .setSize(result.size())
              .setTicket(result.ticket())
              .setNextAwardMs(WireFields.millis(result.slotFor(), 0));
      case WorkMessage.WorkFailure failed ->
          frame
              .getFailureBuilder()
              .setFailure(WireFields.failure(failed.failure()))
              .setNotBegun(!failed.begun())
              .setNextAwardMs(WireFields.millis(failed.slotFor(), 0));
      case WorkMessage.Log(LogPiece piece) ->
          frame.getLogBuilder().setEnd(piece.end()).setText(optional(piece.text()));
      case WorkMessage.Acknowledgement _ ->
          frame.setAcknowledgement(Acknowledgement.getDefaultInstance());
      case WorkMessage.Cancel cancel ->
          frame.getCancelBuilder().setReason(WireFields.shortened(cancel.reason()));
    }
    return frame.build();
  }

  private static Award encode(WorkMessage.Award award) {
    return Award.newBuilder()
        .setJobId(WireFields.jobId(award.attempt().job()))
        .setAttempt(award.attempt().number())
        .setReservation(award.reservation().value())
        .setToken(token(award.credential().token()))
        .setAwardedBy(WireFields.peerId(award.credential().awardedBy()))
        .setTakeOver(award.credential().takeOver())
        .setWorkType(award.type().name())
        .setPayloadSize(award.payloadSize())
        .setPayloadDigest(WireFields.digest(award.payloadDigest()))
        .setDigestKey(ByteString.copyFrom(award.digestKey().array()))
        .setTimeLeftMs(WireFields.millis(award.timeLeft()))
        .setLeaseMs(WireFields.millis(award.lease()))
        .setWaiting(award.waiting())
        .setMayWait(award.mayWait())
        .setUnstarted(award.unstarted())
        .putAllLabels(award.labels())
        .setMayRetry(award.mayRetry())
        .setSubmitter(Objects.requireNonNullElse(award.submitter(), ""))
        .build();
  }

  /** Decodes a frame, without the length prefix. */
  public static WorkMessage.Frame decode(byte[] encoded) throws MalformedException {
    WorkFrame frame = WireFields.parse(WorkFrame.parser(), encoded);
    require(frame.getPartsCount() <= MAX_PARTS, "too many messages in one frame");
    List<WorkMessage.Part> parts = new ArrayList<>(frame.getPartsCount());
    for (Part part : frame.getPartsList()) {
      parts.add(new WorkMessage.Part(part.getChannel(), decode(part)));
    }
    return new WorkMessage.Frame(parts, Bytes.wrap(frame.getReceipts().toByteArray()));
  }

  private static WorkMessage decode(Part frame) throws MalformedException {
    return switch (frame.getKindCase()) {
      case RESET -> new WorkMessage.Reset();
      case AWARD -> decode(frame.getAward());
      case CONFIRMATION -> new WorkMessage.Confirmation(frame.getConfirmation().getHasPayload());
      case DECLINE ->
          new WorkMessage.Decline(
              WireFields.reason(
                  frame.getDecline().getReason(), io.grapevine.job.message.DeclineReason.INVALID),
              WireFields.detail(frame.getDecline().getDetail()));
      case PAYLOAD ->
          new WorkMessage.Payload(
              mediaType(frame.getPayload().getMediaType()),
              WireFields.size(frame.getPayload().getSize()),
              frame.getPayload().getTicket(),
              trace(frame.getPayload().getTraceparent(), frame.getPayload().getBaggage()));
      case PROGRESS -> decode(frame.getProgress());
      case RUNNING ->
          new WorkMessage.Running(
              WireFields.text(
                  frame.getRunning().getCodeVersion(),
                  Attributes.MAX_VALUE_LENGTH,
                  "code version"));
      case STOPPING -> new WorkMessage.Stopping();
      case LOG -> decode(frame.getLog());
      case RESULT -> decode(frame.getResult());
      case FAILURE ->
          new WorkMessage.WorkFailure(
              WireFields.failure(frame.getFailure().getFailure()),
              !frame.getFailure().getNotBegun(),
              WireFields.duration(frame.getFailure().getNextAwardMs(), 0));
      case ACKNOWLEDGEMENT -> new WorkMessage.Acknowledgement();
      case CANCEL -> new WorkMessage.Cancel(WireFields.detail(frame.getCancel().getReason()));
      case KIND_NOT_SET -> throw new MalformedException("unknown kind of work frame");
    };
  }

  private static WorkMessage.Award decode(Award award) throws MalformedException {
    String submitter = award.getSubmitter();
    require(
        award.getLabelsCount() <= Labels.MAX_COUNT
            && award.getLabelsMap().entrySet().stream()
                .allMatch(it -> Labels.isValid(it.getKey(), it.getValue())),
        "the labels are malformed");
    require(
        submitter.isEmpty() || Client.isName(submitter),
        "the submitter is not the name of a client");
    require(
        award.getDigestKey().size() == Digest.SIZE_BYTES,
        "a digest key must have " + Digest.SIZE_BYTES + " bytes");
    return new WorkMessage.Award(
        WireFields.attemptId(award.getJobId(), award.getAttempt()),
        new ReservationId(award.getReservation()),
        credential(award),
        WireFields.workType(award.getWorkType()),
        WireFields.size(award.getPayloadSize()),
        WireFields.digest(award.getPayloadDigest()),
        Bytes.wrap(award.getDigestKey().toByteArray()),
        WireFields.duration(award.getTimeLeftMs()),
        WireFields.duration(award.getLeaseMs()),
        WireFields.between(
            award.getWaiting(), 0, io.grapevine.job.message.Offer.MAX_JOBS, "waiting"),
        submitter.isEmpty() ? null : submitter,
        award.getMayWait(),
        WireFields.between(award.getUnstarted(), 0, award.getAttempt() - 1, "unstarted"),
        Map.copyOf(award.getLabelsMap()),
        award.getMayRetry());
  }

  private static ByteString token(AwardToken token) {
    return ByteString.copyFrom(
        ByteBuffer.allocate(TOKEN_SIZE).putLong(token.high()).putLong(token.low()).array());
  }

  private static AwardCredential credential(Award award) throws MalformedException {
    require(award.getToken().size() == TOKEN_SIZE, "a token must have 16 bytes");
    ByteBuffer token = award.getToken().asReadOnlyByteBuffer();
    return new AwardCredential(
        WireFields.peerId(award.getAwardedBy()),
        new AwardToken(token.getLong(), token.getLong()),
        WireFields.between(award.getTakeOver(), 0, Integer.MAX_VALUE, "take-over"));
  }

  private static ByteString optional(@Nullable Bytes bytes) {
    return bytes == null ? ByteString.EMPTY : ByteString.copyFrom(bytes.array());
  }

  private static WorkMessage.Log decode(Log log) throws MalformedException {
    int size = log.getText().size();
    require(
        size > 0 && size <= Math.min(LogPiece.MAX_SIZE, log.getEnd()),
        "a log chunk has an invalid size");
    return new WorkMessage.Log(new LogPiece(log.getEnd(), Bytes.wrap(log.getText().toByteArray())));
  }

  /** Parses the trace context. Malformed values are ignored, because tracing is not essential. */
  private static @Nullable TraceParent trace(ByteString text, String baggage) {
    return text.isEmpty() || text.size() > TraceParent.MAX_LENGTH
        ? null
        : TraceParent.parse(text.toString(StandardCharsets.ISO_8859_1))
            .map(it -> it.withBaggage(baggage))
            .orElse(null);
  }

  private static WorkMessage.Progressed decode(ProgressOrBuilder progress)
      throws MalformedException {
    return new WorkMessage.Progressed(
        new Progress(
            WireFields.between(progress.getPercent(), 0, MAX_PERCENT, "percent"),
            WireFields.text(progress.getMessage(), MAX_PROGRESS_MESSAGE_LENGTH, "message")));
  }

  private static WorkMessage.Result decode(Result result) throws MalformedException {
    return new WorkMessage.Result(
        mediaType(result.getMediaType()),
        WireFields.size(result.getSize()),
        result.getTicket(),
        WireFields.duration(result.getNextAwardMs(), 0));
  }

  private static String mediaType(String mediaType) throws MalformedException {
    require(!mediaType.isBlank(), "media type is missing");
    return WireFields.text(mediaType, MAX_MEDIA_TYPE_LENGTH, "media type");
  }
}
