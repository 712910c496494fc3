#include "node/replication/record_changes.h"

#include <doctest/doctest.h>

namespace skerry::replication {
namespace {

// Node a is the primary, b is in sync and c is not.
Record three_copies() {
  return {.version = 10,
          .term = 3,
          .lineage = 1,
          .primary = "a",
          .attached = true,
          .formatted = true,
          .copies = {{"a", "id-a", "a:1", true}, {"b", "id-b", "b:1", true}, {"c", "id-c", "c:1"}}};
}

CopyFacts facts_of(const std::string& node) {
  return {.node = node, .id = "id-" + node, .address = node + ":1", .term = 3};
}

CopyFacts primary_facts(PeerChanges peers) {
  CopyFacts facts = facts_of("a");
  facts.wants_attachment = true;
  facts.peers = std::move(peers);
  return facts;
}

Record changed_record(const Record& record, const CopyFacts& facts) {
  const std::optional<Record> next = next_record(record, facts);
  REQUIRE(next);
  CHECK(next->version == record.version + 1);
  CHECK(api::replication::from_json(to_json(*next)).has_value());
  return *next;
}

TEST_CASE("record changes: a record that is up to date stays") {
  CHECK_FALSE(next_record(three_copies(), primary_facts({})));
  for (const char* node : {"b", "c", "unlisted"}) CHECK_FALSE(next_record(three_copies(), facts_of(node)));
}

TEST_CASE("record changes: a copy that is being removed changes nothing") {
  Record record = three_copies();
  record.find("c")->removing = true;
  CopyFacts facts = facts_of("c");
  facts.problem = "the disk is full";
  CHECK_FALSE(next_record(record, facts));
}

TEST_CASE("record changes: the first node that wants a new volume becomes its primary") {
  const Record blank{.version = 1, .copies = {{"a"}, {"b"}}};
  CopyFacts facts{.node = "b", .id = "id-b", .address = "b:1"};
  const Record described = changed_record(blank, facts);
  CHECK(described == Record{.version = 2, .copies = {{"a"}, {"b", "id-b", "b:1"}}});
  CHECK_FALSE(next_record(described, facts));
  facts.wants_attachment = true;
  CHECK(changed_record(described, facts) == Record{3, 1, 1, "b", true, false, {{"a"}, {"b", "id-b", "b:1", true}}});
}

TEST_CASE("record changes: only a copy that is in sync replaces a silent primary, and drops it") {
  CopyFacts stale = facts_of("c"), current = facts_of("b");
  stale.primary_is_silent = stale.wants_attachment = current.primary_is_silent = true;
  CHECK_FALSE(next_record(three_copies(), stale));
  const Record next = changed_record(three_copies(), current);
  CHECK(next.primary == "b");
  CHECK(next.term == 4);
  CHECK_FALSE(next.attached);
  CHECK_FALSE(next.is_in_sync("a"));
}

TEST_CASE("record changes: a live primary is replaced only once it has detached, and stays in sync") {
  Record record = three_copies();
  CopyFacts facts = facts_of("b");
  facts.wants_attachment = true;
  CHECK_FALSE(next_record(record, facts));
  record.attached = false;
  const Record next = changed_record(record, facts);
  CHECK(next.primary == "b");
  CHECK(next.attached);
  CHECK(next.is_in_sync("a"));
}

TEST_CASE("record changes: the primary drops and adds copies") {
  const Record next = changed_record(three_copies(), primary_facts({{"c"}, {"b"}, {"b", "c"}}));
  CHECK(*next.find("b") == Copy{"b", "id-b", "b:1", false, true});
  CHECK(*next.find("c") == Copy{"c", "id-c", "c:1", true, false});
  CHECK(next.term == 3);
}

TEST_CASE("record changes: a proposal is withdrawn by a new version") {
  Record expected = three_copies();
  ++expected.version;
  CHECK(changed_record(three_copies(), primary_facts({.needs_new_version = true})) == expected);
}

TEST_CASE("record changes: a primary that has failed or was erased leaves its role") {
  CopyFacts facts = facts_of("a");
  SUBCASE("failed") { facts.problem = "the disk is full"; }
  SUBCASE("erased") { facts.id = "another"; }
  const Record next = changed_record(three_copies(), facts);
  CHECK(*next.find("a") == Copy{.node = "a", .id = facts.id, .address = "a:1", .problem = facts.problem});
  CHECK(next.primary.empty());
  CHECK(next.term == 4);
}

TEST_CASE("record changes: the last copy keeps its ID while its disk is missing, and counts again when it is back") {
  Record record = three_copies();
  record.find("b")->in_sync = false;
  CopyFacts blank = facts_of("a");
  blank.id = "another";
  blank.wants_attachment = true;
  const Record missing = changed_record(record, blank);
  CHECK(missing.primary.empty());
  CHECK(*missing.find("a") == Copy{"a", "id-a", "a:1", true, false, false, "its data is missing from the node's disk"});
  CHECK_FALSE(next_record(missing, blank));
  const Record back = changed_record(missing, facts_of("a"));
  CHECK(back.primary == "a");
  CHECK(back.find("a")->problem.empty());
}

TEST_CASE(
    "record changes: a copy that has seen a term which the server has lost starts a later one only if it is alone") {
  CopyFacts facts = facts_of("b");
  facts.term = 7;
  facts.primary_is_silent = true;
  CHECK_FALSE(next_record(three_copies(), facts));
  facts.all_are_silent = true;
  const Record next = changed_record(three_copies(), facts);
  CHECK(next.term == 8);
  CHECK(next.lineage == 2);
  CHECK(next.primary.empty());
  CHECK(next.copies == three_copies().copies);
}

TEST_CASE("record changes: a restored record has the snapshot's nodes and the later record's states") {
  const Record stored{4, 1, 1, "b", true, false, {{"a"}, {"c", "old", "c:1", true}, {"d", "id-d", "d:1", true}}};
  const Record expected{
      11, 4, 2, "", false, true, {{"a", "id-a", "a:1", true}, {"c", "id-c", "c:1"}, {"d", "id-d", "d:1"}}};
  CHECK(restored_record(stored, three_copies()) == expected);
}

TEST_CASE("record changes: a snapshot without any node that is in sync is not restored") {
  CHECK_FALSE(restored_record({.version = 4, .copies = {{"c", "id-c", "c:1", true}, {"d"}}}, three_copies()));
}

}  // namespace
}  // namespace skerry::replication
