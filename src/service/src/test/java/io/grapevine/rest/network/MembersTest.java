package io.grapevine.rest.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.grapevine.job.Version;
import io.grapevine.libp2p.peer.PeerId;
import io.grapevine.membership.Invitation;
import io.grapevine.rest.FakeMembers;
import io.grapevine.rest.RestTest;
import io.grapevine.testing.FakeCoordinationService.Peers;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import tools.jackson.databind.JsonNode;

class MembersTest extends RestTest {
  @Autowired private FakeMembers members;

  @BeforeEach
  void forgetRemovals() {
    members.reset(false);
  }

  @Test
  void invitationResponseContainsTheInvitationString() throws Exception {
    HttpResponse<String> response = post("/api/v1/network/invitations", "{\"member\":true}");

    assertThat(response.statusCode()).isEqualTo(201);
    JsonNode invitation = json(response);
    String line = invitation.path("line").asString();
    assertThat(Invitation.parse(line).inviter()).isEqualTo(Peers.SELF);

    assertThat(invitation.path("singleUse").asBoolean()).isTrue();
    assertThat(invitation.path("warning").isNull()).isTrue();
  }

  @Test
  void listNamesTheVersionOfThisPeer() throws Exception {
    assertThat(json(get("/api/v1/network/members")).at("/items/0/version").asString())
        .isEqualTo(Version.CURRENT);
  }

  @Test
  void removedMemberIsNotListed() throws Exception {
    PeerId laptop = FakeMembers.OTHER;
    service.names().heard(laptop, "laptop", null);
    assertThat(names()).contains("me", "laptop");

    assertThat(delete(laptop.toString()).statusCode()).isEqualTo(204);

    assertThat(names()).contains("me").doesNotContain("laptop");
    assertThat(delete(laptop.toString()).statusCode()).isEqualTo(404);
  }

  @Test
  void memberOfANetworkWithAFixedKeyIsNotListedAfterFiveMinutesOfAbsence() throws Exception {
    members.reset(true);

    service.names().heard(FakeMembers.OTHER, "pod", Instant.now());
    assertThat(names()).contains("me", "pod");

    service.names().heard(FakeMembers.OTHER, "pod", Instant.now().minusSeconds(301));
    assertThat(names()).contains("me").doesNotContain("pod");
  }

  @Test
  void appointedMemberIsListedAsAnAdministrator() throws Exception {
    assertThat(appoint(FakeMembers.OTHER).statusCode()).isEqualTo(204);
    assertThat(appoint(Peers.numbered(2)).statusCode()).isEqualTo(404);

    assertThat(json(get("/api/v1/network/members")).findValuesAsString("administrator"))
        .containsExactly("true", "true");
  }

  @Test
  void peerCannotRemoveItself() throws Exception {
    problem(delete(Peers.SELF.toString()), 409, "members-fixed", "Members cannot be changed here");
    problem(delete("laptop"), 400, "invalid-request", "Invalid request");
  }

  @Test
  void refusedChangeIsAConflict() throws Exception {
    members.reset(true);

    JsonNode body =
        problem(
            post("/api/v1/network/invitations", "{\"member\":true}"),
            409,
            "members-fixed",
            "Members cannot be changed here");
    assertThat(body.path("detail").asString()).isEqualTo("The key comes from a file.");
  }

  @Test
  void invitationNeedsEitherTypesOrAllRights() throws Exception {
    for (String body :
        List.of(
            "",
            "{}",
            "{'types':[]}",
            "{'member':false}",
            "{'types':['a'],'member':true}",
            "{'pool':'gpus','member':true}",
            "{'types':['a,b']}",
            "{'types':[null]}")) {
      assertThat(post("/api/v1/network/invitations", body.replace('\'', '"')).statusCode())
          .as(body)
          .isEqualTo(400);
    }
  }

  @Test
  void poolIsListedWithItsCurrentTypesUntilItIsRemoved() throws Exception {
    var invited = post("/api/v1/network/invitations", "{\"types\":[\"embed\"],\"pool\":\"gpus\"}");
    assertThat(json(invited).path("singleUse").asBoolean()).isFalse();

    var changed = setTypes(FakeMembers.POOL, "{\"types\":[\"render\"]}");

    assertThat(changed.statusCode()).isEqualTo(204);
    JsonNode pool = json(get("/api/v1/network/members")).at("/pools/0");
    assertThat(pool.path("name").asString()).isEqualTo("gpus");
    assertThat(pool.path("types")).hasToString("[\"render\"]");
    assertThat(delete(FakeMembers.POOL.toString()).statusCode()).isEqualTo(204);
    assertThat(json(get("/api/v1/network/members")).path("pools")).isEmpty();
  }

  @Test
  void poolMayReturnChildrenOnlyIfItsInvitationSaysSo() throws Exception {
    String pool = "{\"types\":[\"embed\"],\"pool\":\"gpus\"%s}";

    post("/api/v1/network/invitations", pool.formatted(""));
    assertThat(listed("/pools/0/children")).isEqualTo("false");

    post("/api/v1/network/invitations", pool.formatted(",\"children\":true"));
    assertThat(listed("/pools/0/children")).isEqualTo("true");
  }

  @Test
  void memberHasTheRightToChildrenOfItsLatestChange() throws Exception {
    setTypes(FakeMembers.OTHER, "{\"types\":[\"render\"],\"children\":true}");
    assertThat(listed("/items/1/children")).isEqualTo("true");

    setTypes(FakeMembers.OTHER, "{\"types\":[\"render\"]}");
    assertThat(listed("/items/1/children")).isEqualTo("false");

    setTypes(FakeMembers.OTHER, "{\"member\":true}");
    assertThat(listed("/items/1/children")).isEqualTo("true");
  }

  private String listed(String pointer) throws Exception {
    return json(get("/api/v1/network/members")).at(pointer).toString();
  }

  private HttpResponse<String> setTypes(PeerId peer, String body) throws Exception {
    return send(
        to("/api/v1/network/members/" + peer + "/types")
            .header("Content-Type", "application/json")
            .PUT(BodyPublishers.ofString(body)));
  }

  private List<String> names() throws Exception {
    return json(get("/api/v1/network/members"))
        .path("items")
        .valueStream()
        .map(member -> member.path("name").asString("?"))
        .toList();
  }

  private HttpResponse<String> appoint(PeerId peer) throws Exception {
    return send(to("/api/v1/network/administrators/" + peer).PUT(BodyPublishers.noBody()));
  }

  private HttpResponse<String> delete(String peerId) throws Exception {
    return send(to("/api/v1/network/members/" + peerId).DELETE());
  }
}
