package io.grapevine.network.wire;

import static io.grapevine.job.message.Announcement.MAX_WORK_TYPES;
import static io.grapevine.network.wire.WireFields.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.grapevine.job.WorkType;
import io.grapevine.job.data.WellFormedText;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.job.selection.Load;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.peer.PeerId;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the announcements that peers gossip. */
public final class AnnouncementCodec {
  /** Maximum message size, in bytes. */
  static final int MAX_BYTES = 32 << 10;

  /** Maximum size of a signed peer record, which is ample for the addresses of an honest peer. */
  static final int MAX_PEER_RECORD_BYTES = 2 << 10;

  static final int MAX_VERSION_LENGTH = 64;
  private static final int MAX_CAPABILITIES = 64;

  /** Upper bound on the size of a field's protobuf tag and length, in bytes. */
  private static final int MAX_FIELD_OVERHEAD = 3;

  private AnnouncementCodec() {}

  /**
   * A decoded announcement message.
   *
   * @param peerRecord the peer's signed addresses, or null if they are missing or unreadable
   */
  public record Decoded(Announcement announcement, @Nullable PeerRecord peerRecord) {}

  /**
   * Encodes an announcement with all its work types, and leaves out other details that exceed the
   * size limits.
   *
   * @param peerRecord the signed peer record in its envelope; may be empty
   */
  public static byte[] encode(Announcement announcement, byte[] peerRecord) {
    var message =
        io.grapevine.network.wire.Announcement.newBuilder()
            .setName(announcement.name())
            .addAllCapabilities(announcement.capabilities())
            .setIntervalMs(WireFields.millis(announcement.interval()))
            .setVersion(WellFormedText.shortened(announcement.version(), MAX_VERSION_LENGTH));
    Optional.ofNullable(announcement.code().version()).ifPresent(message::setCodeVersion);
    Optional.ofNullable(announcement.code().reloadFailure()).ifPresent(message::setReloadFailure);
    announcement.workTypes().forEach(type -> message.addWorkTypes(type.name()));
    Load load = announcement.load();
    if (load != null) {
      message.setLoad(WireFields.load(load));
    }
    if (peerRecord.length <= MAX_PEER_RECORD_BYTES) {
      message.setPeerRecord(ByteString.copyFrom(peerRecord));
    }
    // Attributes and obstacles that would make the message too long are left out.
    int length = message.build().getSerializedSize();
    for (var attribute : WireFields.attributes(announcement.attributes())) {
      length += attribute.getSerializedSize() + MAX_FIELD_OVERHEAD;
      if (length <= MAX_BYTES) {
        message.addAttributes(attribute);
      }
    }
    for (var obstacle : announcement.obstacles().entrySet()) {
      String type = obstacle.getKey().name();
      String reason = WireFields.shortened(obstacle.getValue());
      length += type.length() + reason.getBytes(UTF_8).length + 3 * MAX_FIELD_OVERHEAD;
      if (length <= MAX_BYTES) {
        message.putObstacles(type, reason);
      }
    }
    return message.build().toByteArray();
  }

  /**
   * Decodes an announcement.
   *
   * @param author the author of the gossip message, which is the peer that announces itself
   */
  public static Decoded decode(byte[] encoded, PeerId author) throws MalformedException {
    require(encoded.length <= MAX_BYTES, "announcement is too long");
    var message = WireFields.parse(io.grapevine.network.wire.Announcement.parser(), encoded);
    require(
        message.getWorkTypesCount() <= MAX_WORK_TYPES, "announcement lists too many work types");
    TreeSet<WorkType> types = new TreeSet<>();
    for (String name : message.getWorkTypesList()) {
      types.add(WireFields.workType(name));
    }
    @Nullable Load load = message.hasLoad() ? WireFields.load(message.getLoad()) : null;
    String version = WireFields.text(message.getVersion(), MAX_VERSION_LENGTH, "version");
    String name = message.getName();
    require(name.isEmpty() || Announcement.isName(name), "the name of the peer is not printable");
    return new Decoded(
        new Announcement(
            author,
            name,
            types,
            load,
            version,
            attributes(message),
            Duration.ofMillis(Integer.toUnsignedLong(message.getIntervalMs())),
            code(message),
            message.getCapabilitiesList().stream()
                .limit(MAX_CAPABILITIES)
                .filter(Announcement::isName)
                .toList(),
            obstacles(message.getObstaclesMap())),
        peerRecord(message.getPeerRecord(), author));
  }

  private static Announcement.Code code(io.grapevine.network.wire.Announcement message)
      throws MalformedException {
    int limit = Attributes.MAX_VALUE_LENGTH;
    return new Announcement.Code(
        message.hasCodeVersion()
            ? WireFields.text(message.getCodeVersion(), limit, "code_version")
            : null,
        message.hasReloadFailure()
            ? WireFields.text(message.getReloadFailure(), limit, "reload_failure")
            : null);
  }

  private static Map<WorkType, String> obstacles(Map<String, String> sent)
      throws MalformedException {
    require(sent.size() <= MAX_WORK_TYPES, "announcement lists too many obstacles");
    Map<WorkType, String> obstacles = new TreeMap<>();
    for (var obstacle : sent.entrySet()) {
      obstacles.put(WireFields.workType(obstacle.getKey()), WireFields.detail(obstacle.getValue()));
    }
    return obstacles;
  }

  private static Attributes attributes(io.grapevine.network.wire.Announcement message)
      throws MalformedException {
    try {
      return WireFields.attributes(message.getAttributesList());
    } catch (IllegalArgumentException wrong) {
      throw new MalformedException(String.valueOf(wrong.getMessage()));
    }
  }

  /**
   * Opens the peer record. An unreadable one yields null, and does not invalidate the announcement.
   */
  private static @Nullable PeerRecord peerRecord(ByteString envelope, PeerId author)
      throws MalformedException {
    require(envelope.size() <= MAX_PEER_RECORD_BYTES, "peer record is too long");
    PeerRecord opened;
    try {
      opened = PeerRecord.open(envelope.toByteArray());
    } catch (MalformedException unreadable) {
      return null;
    }
    require(
        opened.peerId().equals(author), "the peer record does not belong to the message author");
    return opened;
  }
}
