#include "control/cluster/membership.h"

#include <doctest/doctest.h>

#include "control/cluster/datastore.h"
#include "control/cluster/datastore_move.h"
#include "control/cluster/member_files.h"
#include "control/cluster/restored_hub.h"
#include "control/cluster/server_tokens.h"
#include "control/cluster/shared_files.h"
#include "lib/base/testing/temp_dir.h"
#include "lib/base/testing/unreadable.h"

namespace skerry::app {
namespace {

TEST_CASE("members: a server that cannot examine its directory is not taken for a new or single one") {
  const test_support::TempDir directory;
  const Layout layout{directory.path(), directory / "run", ""};
  REQUIRE(write_member_note(layout, {MemberNote::Stage::kMember, 7, "", false}));
  CHECK(checked_store_kind({}, layout).value() == StoreKind::kRaft);
  const test_support::Unreadable fault(member_dir(layout));
  CHECK_FALSE(read_member_note(layout));
  CHECK_FALSE(checked_store_kind({}, layout));
}

TEST_CASE("members: a marker that cannot be examined stops the start") {
  const test_support::TempDir directory;
  const Layout layout{directory.path(), directory / "run", ""};
  REQUIRE(write_member_note(layout, {MemberNote::Stage::kMember, 7, "", false}));
  CHECK(check_not_moving(layout));
  CHECK(put_log_aside(layout));
  CHECK(note_restored_hub(layout, "snapshot"));
  const test_support::Unreadable fault(layout.server_dir());
  CHECK_FALSE(check_not_moving(layout));
  CHECK_FALSE(put_log_aside(layout));
  CHECK_FALSE(note_restored_hub(layout, "snapshot"));
  CHECK_FALSE(read_replaceable_secret(layout.token_file()));
}

TEST_CASE("members: a token that nodes have never becomes the servers', nor the other way round") {
  const struct {
    const char *token, *agent_token;
    bool joins;
    ServerTokens kept;
    std::optional<ServerTokens> then;
  } rows[] = {
      {"", "", false, {"n", "s"}, {{"n", "s"}}},
      {"t", "", false, {"", ""}, {{"t", ""}}},
      {"t", "", false, {"n", "s"}, {{"t", "s"}}},
      {"s", "", false, {"n", "s"}, {{"n", "s"}}},  // --server was taken out of its service, the token was not
      {"t", "", true, {"n", "s"}, {{"n", "s"}}},
      {"t", "", false, {"t", "t"}, {{"t", "t"}}},  // created with one token for both
      {"u", "", false, {"t", "t"}, {{"u", "u"}}},
      {"u", "", true, {"t", "t"}, {{"u", "u"}}},
      {"u", "a", false, {"t", "t"}, {{"a", "u"}}},
      {"t", "a", false, {"t", "t"}, std::nullopt},
      {"t", "a", false, {"", ""}, {{"a", "t"}}},
      {"t", "a", true, {"n", "s"}, {{"a", "t"}}},
      {"", "a", false, {"n", "s"}, {{"a", "s"}}},
      {"n", "a", false, {"n", ""}, std::nullopt},
      {"a", "a", false, {"", ""}, std::nullopt},
      {"", "s", false, {"n", "s"}, std::nullopt},
  };
  for (const auto& row : rows) {
    CAPTURE(&row - rows);
    const auto chosen = choose_tokens(row.token, row.agent_token, row.joins, row.kept);
    REQUIRE(chosen.has_value() == row.then.has_value());
    if (chosen) CHECK((*chosen == *row.then));
  }
}

TEST_CASE("members: what is on the disk decides before the flags do") {
  using enum MemberNote::Stage;
  const struct {
    MemberNote::Stage stage;
    bool was_reset;
    MemberStart start;
    MemberNote::Stage then;  // kNone: refused
  } rows[] = {
      {kNone, false, {"", false, false}, kFounds},    {kNone, false, {"", false, true}, kFounds},
      {kNone, false, {"url", false, false}, kJoins},  {kNone, false, {"url", false, true}, kNone},
      {kNone, false, {"", true, false}, kNone},       {kNone, false, {"url", true, false}, kJoins},
      {kJoins, false, {"", false, true}, kJoins},     {kJoins, false, {"url", true, true}, kNone},
      {kJoins, true, {"url", true, true}, kJoins},    {kMember, false, {"url", false, true}, kMember},
      {kMember, false, {"url", true, true}, kResets}, {kMember, true, {"", true, true}, kMember},
      {kMember, true, {"", false, true}, kMember},    {kResets, true, {"", false, true}, kResets},
      {kRemoved, false, {"url", false, true}, kNone}, {kRemoved, true, {"", true, true}, kNone},
      {kRemoved, false, {"", true, true}, kResets},   {kFounds, false, {"url", false, true}, kFounds},
  };
  for (const auto& row : rows) {
    CAPTURE(&row - rows);
    const auto planned = plan_member_start({row.stage, 1, "", row.was_reset}, row.start, "/d");
    CHECK((planned ? planned->stage : kNone) == row.then);
    if (planned) CHECK(planned->was_reset == row.start.reset);
  }
}

raft::Member member_called(raft::MemberId id, const char* name, const char* address, const char* details = "") {
  return {id, name, address, raft::Kind::kVoter, false, details};
}

TEST_CASE("members: a joiner replaces only a silent member with its name and its address") {
  const raft::Members members = {member_called(1, "a", "10.0.0.1:1"), member_called(2, "b", "10.0.0.2:1")};
  CHECK(*replaced_by(member_called(3, "c", "10.0.0.3:1"), members, {}) == nullptr);
  CHECK(*replaced_by(members[1], members, {2}) == nullptr);  // asks again
  CHECK(*replaced_by(member_called(3, "b", "10.0.0.2:1"), members, {1}) == &members[1]);
  CHECK_FALSE(replaced_by(member_called(3, "b", "10.0.0.2:1"), members, {2}));
  CHECK_FALSE(replaced_by(member_called(3, "b", "10.0.0.3:1"), members, {}));
  CHECK_FALSE(replaced_by(member_called(3, "c", "10.0.0.2:1"), members, {}));
}

TEST_CASE("members: two votes are warned of, and servers that differ") {
  raft::Members members = {member_called(1, "a", "", R"({"shared":"x"})")};
  CHECK(membership_warnings(members).empty());
  members.push_back(member_called(2, "b", "", R"({"shared":"x"})"));
  CHECK(membership_warnings(members).at(0).starts_with("two servers are no safer than one"));
  members.push_back(member_called(3, "c", "", R"({"shared":"y"})"));
  CHECK(membership_warnings(members).at(0).starts_with("a and c differ"));
  members[2].kind = raft::Kind::kWitness;
  CHECK(membership_warnings(members).empty());
  CHECK(membership_warnings({members[0], members[2]}).empty());
  members[2] = members[1];
  members[2].kind = raft::Kind::kLearner;
  CHECK(membership_warnings(members).empty());
}

TEST_CASE("members: settings that differ are named; those of another version pass") {
  const SharedSettings cluster = {{"cluster-cidr", "10.42.0.0/16"}, {"newer", "x"}};
  CHECK(check_agreement(cluster, *json::parse_json(R"({"cluster-cidr": "10.42.0.0/16", "older": "y"})")));
  const Status differs = check_agreement(cluster, *json::parse_json(R"({"cluster-cidr": "10.1.0.0/16"})"));
  CHECK(differs.error().message.ends_with(R"(cluster-cidr is "10.42.0.0/16" in the cluster, not "10.1.0.0/16")"));
}

}  // namespace
}  // namespace skerry::app
