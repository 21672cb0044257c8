package io.grapevine.network.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grapevine.job.WorkType;
import io.grapevine.job.message.Announcement;
import io.grapevine.job.selection.Attributes;
import io.grapevine.libp2p.fuzz.TestKeys;
import io.grapevine.libp2p.identity.KeyPair;
import io.grapevine.libp2p.identity.PeerRecord;
import io.grapevine.libp2p.multiformats.MalformedException;
import io.grapevine.libp2p.multiformats.Multiaddr;
import io.grapevine.testing.JobSamples;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Where a peer says to be when it announces itself. */
class AnnouncementCodecTest {
  private static final KeyPair AUTHOR = TestKeys.pair(1);
  private static final KeyPair OTHER = TestKeys.pair(2);
  private static final Announcement SAID =
      JobSamples.announcement(AUTHOR.peerId(), "", new TreeSet<>(), null, "1", Attributes.NONE);

  private static PeerRecord origin(KeyPair of) throws MalformedException {
    return new PeerRecord(of.peerId(), 7, List.of(Multiaddr.parse("/ip4/198.51.100.7/tcp/1")));
  }

  private static AnnouncementCodec.Decoded decode(byte[] peerRecord) throws MalformedException {
    return AnnouncementCodec.decode(AnnouncementCodec.encode(SAID, peerRecord), AUTHOR.peerId());
  }

  @Test
  void recordOfTheAuthorIsAccepted() throws Exception {
    assertThat(decode(origin(AUTHOR).seal(AUTHOR).encoded()))
        .isEqualTo(new AnnouncementCodec.Decoded(SAID, origin(AUTHOR)));
  }

  @Test
  void obstaclesAreTruncatedToTheAnnouncementSizeLimit() throws Exception {
    Map<String, String> attributes = new TreeMap<>();
    Map<WorkType, String> obstacles = new TreeMap<>();
    for (int i = 0; i < Attributes.MAX_COUNT; i++) {
      attributes.put("a".repeat(60) + i, "v".repeat(Attributes.MAX_VALUE_LENGTH));
    }
    for (int i = 0; i < Announcement.MAX_WORK_TYPES; i++) {
      obstacles.put(new WorkType("t".repeat(60) + i), "o".repeat(200));
    }
    Announcement said =
        new Announcement(
            AUTHOR.peerId(),
            "",
            new TreeSet<>(),
            null,
            "1",
            Attributes.of(attributes),
            Announcement.MIN_INTERVAL,
            Announcement.Code.NONE,
            List.of(),
            obstacles);

    byte[] message = AnnouncementCodec.encode(said, new byte[0]);

    assertThat(message.length)
        .isBetween(AnnouncementCodec.MAX_BYTES - 400, AnnouncementCodec.MAX_BYTES);
    Announcement heard = AnnouncementCodec.decode(message, AUTHOR.peerId()).announcement();
    assertThat(heard.attributes()).isEqualTo(said.attributes());
    assertThat(obstacles).containsAllEntriesOf(heard.obstacles()).isNotEqualTo(heard.obstacles());
  }

  @Test
  void unprintableAttributeMakesTheAnnouncementMalformed() {
    byte[] message =
        io.grapevine.network.wire.Announcement.newBuilder()
            .addAttributes(Attribute.newBuilder().setName("os").setValue("\u001b[2J"))
            .build()
            .toByteArray();

    assertThatThrownBy(() -> AnnouncementCodec.decode(message, AUTHOR.peerId()))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("printable");
  }

  @Test
  void recordOfAnotherPeerMakesTheAnnouncementMalformed() throws Exception {
    byte[] foreign = origin(OTHER).seal(OTHER).encoded();
    assertThatThrownBy(() -> decode(foreign))
        .isInstanceOf(MalformedException.class)
        .hasMessageContaining("does not belong to the message author");
  }

  @Test
  void announcementWithAnUnreadableRecordIsStillRead() throws Exception {
    byte[] forged = origin(AUTHOR).seal(AUTHOR).encoded().clone();
    forged[forged.length - 1] ^= 1;
    assertThat(decode(forged)).isEqualTo(new AnnouncementCodec.Decoded(SAID, null));
    assertThat(decode(new byte[] {1, 2, 3})).isEqualTo(new AnnouncementCodec.Decoded(SAID, null));
  }

  @Test
  void tooLongRecordIsNeitherSentNorAccepted() throws Exception {
    byte[] most = new byte[AnnouncementCodec.MAX_PEER_RECORD_BYTES];
    assertThat(AnnouncementCodec.encode(SAID, most)).hasSizeGreaterThan(most.length);
    byte[] more = new byte[most.length + 1];
    assertThat(AnnouncementCodec.encode(SAID, more)).hasSizeLessThan(100);
    byte[] message =
        io.grapevine.network.wire.Announcement.newBuilder()
            .setPeerRecord(ByteString.copyFrom(more))
            .build()
            .toByteArray();
    assertThatThrownBy(() -> AnnouncementCodec.decode(message, AUTHOR.peerId()))
        .isInstanceOf(MalformedException.class);
  }
}
