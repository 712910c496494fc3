#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <utility>

#include "lib/base/testing/unreadable.h"
#include "lib/os/files.h"
#include "ops/replace/chunks.h"
#include "ops/replace/deed_history.h"
#include "ops/replace/disabling.h"
#include "ops/replace/heir.h"
#include "ops/replace/keeper.h"
#include "ops/replace/rows.h"

namespace skerry::estate {
namespace {

struct TestSite {
  SeededRandom random{1};
  std::string code = make_code(random);
  Holder holder(const std::string& name, int64_t epoch = 1) {
    return Holder::make(seed_of(code, name), name, epoch, random);
  }
};

TEST_CASE("estate: a code is read as people write it, and a slip is found") {
  TestSite site;
  CHECK(*parse_code(" " + site.code + "\r\n") == site.code);
  std::string sloppy = site.code;
  std::erase(sloppy, '-');
  for (char& c : sloppy) c = c == '0' ? 'O' : c == '1' ? 'l' : c;
  CHECK(*parse_code(sloppy) == site.code);
  std::string slip = site.code;
  slip[2] = slip[2] == 'A' ? 'B' : 'A';
  for (const std::string& wrong : {slip, site.code + "0", site.code.substr(1), std::string()})
    CHECK(!parse_code(wrong));
}

TEST_CASE("estate: no byte of a statement can be changed, and a box cannot name its heir") {
  TestSite site;
  const Holder box = site.holder("a");
  const std::string recovery = recovery_key(seed_of(site.code, "a")), text = box.state({{"op", "x"}}, "payload");
  REQUIRE(Statement::read(text)->deed.is_by(recovery));
  for (size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] ^= 0x40;
    CHECK(!Statement::read(changed));
  }
  CHECK(!Holder::make(box.secret, "a", 2, site.random).deed.is_by(recovery));
  CHECK(!site.holder("b").deed.is_by(recovery));
  const std::string id = chunk_id(box.secret, "text"), sealed = *seal_chunk(box.secret, id, "text", site.random);
  CHECK(*open_chunk(Holder::of(seed_of(site.code, "a"), box.deed).secret, id, sealed) == "text");
  CHECK(!open_chunk(site.holder("a", 2).secret, id, sealed));
  CHECK(!open_chunk(box.secret, chunk_id(box.secret, "other"), sealed));
}

TEST_CASE("estate: what is put into a stream changes few chunks, however it arrives") {
  const auto cut = [](std::string_view text, size_t step) {
    std::set<std::string> chunks;
    std::string again;
    Chunker chunker("secret", Chunker::Size::kSmall,
                    [&](std::string_view chunk) { return chunks.emplace(chunk), again += chunk, Status(); });
    for (size_t at = 0; at < text.size(); at += step) REQUIRE(chunker.add(text.substr(at, step)));
    REQUIRE(chunker.finish());
    CHECK(again == text);
    return chunks;
  };
  std::string text = SeededRandom(2).bytes(1 << 20);
  const auto before = cut(text, 1000);
  CHECK(before.size() > 20);
  CHECK(before == cut(text, 300'000));
  size_t fresh = 0;
  for (const std::string& chunk : cut(text.insert(5000, "more"), 1000)) fresh += !before.contains(chunk);
  CHECK(fresh <= 3);
}

TEST_CASE("estate: rows lead to no other files than a node's state") {
  for (const char* path :
       {"agent/node-key", "agent/identity.json", "agent/pod-manifests/../x", "agent/pod-manifests/", "/etc/passwd"})
    CHECK(!is_estate_file(path));
  CHECK(is_estate_file("agent/pod-manifests/a.yaml"));
  const std::string row = row_of("t", "k\n", "1 2\n");
  std::string seen;
  const TakeRow take = [&](auto& table, auto& key, auto value) {
    return seen += table + key + std::string(value), Status();
  };
  CHECK(read_rows(row + row, take));
  CHECK(seen == "tk\n1 2\ntk\n1 2\n");
  CHECK(!read_rows(row.substr(0, row.size() - 1), take));
}

TEST_CASE("estate: which node a blank machine becomes") {
  TestSite site;
  const Holder a = site.holder("a"), b = site.holder("b"), c = site.holder("c"), heir = site.holder("a", 2);
  const Holder liar = Holder::make("another seed", "a", 9, site.random);
  const auto says = [](const Holder& who, const std::vector<Holder>& keeps) {
    Statement answer{who.deed, Json::object(), ""};
    for (const Holder& other : keeps) {
      answer.says["deeds"].push_back(other.deed.text());
      answer.says["keeps"].push_back(other.deed.name);
    }
    return answer;
  };
  const struct {
    std::vector<Statement> answers;
    std::string wanted, outcome;
  } cases[] = {
      {{says(b, {a, c}), says(c, {a, b})}, "", "a 1"},
      {{says(b, {a, c})}, "", "Conflict"},
      {{says(b, {a, c})}, "c", "c 1"},
      {{says(b, {a}), says(a, {b})}, "a", "Conflict"},
      {{says(b, {a}), says(a, {b})}, "", "Conflict"},
      {{says(b, {a}), says(liar, {liar})}, "a", "a 1"},
      {{says(b, {heir}), says(c, {a}), says(a, {})}, "a", "a 2"},
      {{says(b, {liar})}, "a", "Forbidden"},
      {{says(b, {c})}, "a", "ServiceUnavailable"},
      {{}, "", "ServiceUnavailable"},
  };
  for (const auto& one : cases) {
    const auto plan = choose_succession(
        one.answers, [&](auto& node) { return seed_of(site.code, node); }, one.wanted);
    CHECK((plan ? plan->name + " " + std::to_string(plan->epoch) : std::string(reason_name(plan.error().reason))) ==
          one.outcome);
  }
}

TEST_CASE("estate: only a later order deletes the backups of peers") {
  const Json configuration = {{"id", "second"}, {"revision", 20}};
  for (const char* mark : {"second/5", "third/30", "/21"}) CHECK(disables(mark, configuration));
  for (const char* mark : {"", "first/10", "/20"}) CHECK(!disables(mark, configuration));
  const Json of_earlier_release = {{"id", "second"}};
  for (const char* mark : {"second/5", "/21"}) CHECK(disables(mark, of_earlier_release));
  for (const char* mark : {"", "first/10"}) CHECK(!disables(mark, of_earlier_release));
}

TEST_CASE("estate: a keeper hears the newest deed alone, within its room, and keeps whole generations") {
  TestSite site;
  const std::string dir = std::filesystem::temp_directory_path() / ("skerry-keeper-" + std::to_string(::getpid()));
  Holding holding;
  for (const char* name : {"a", "k"}) holding.value["members"][name]["key"] = recovery_key(seed_of(site.code, name));
  holding.value["room"] = 1;
  holding.set(site.holder("k"));
  std::string moved;
  const SystemClock clock;
  std::set<std::string> receipts;  // On the disk of node a.
  bool is_disk_full = false, is_reachable = true, has_restarted = false;
  const auto send = [&](auto&, auto&, std::string_view op, const std::string& id) -> Status {
    if (!is_reachable) return Error(Reason::kTimeout, "no answer");
    if (op == "put" && is_disk_full) return Error(Reason::kRequestEntityTooLarge, "its disk is nearly full");
    if (op == "put") receipts.insert(id);
    if (op == "forget" && !std::exchange(has_restarted, false)) receipts.erase(id);
    return op != "get" || receipts.contains(id) ? Status() : Error(Reason::kNotFound, "no such chunk");
  };
  Keeper keeper(
      {dir, [](auto&) { return "10.0.0.1"; }, [&](auto&, auto&, auto& now) { moved = now; }, [] {}, clock, send},
      holding);
  keeper.set_whereabouts(Json::object());
  const auto ask = [&](const Holder& who, const char* op, Json says, const std::string& payload = "") -> std::string {
    says["op"] = op;
    if (!says.contains("to")) says["to"] = "k";
    const auto answer = keeper.answer(who.state(says, payload));
    return answer ? Statement::read(*answer)->payload : std::string(reason_name(answer.error().reason));
  };
  const auto hello = [&](const Holder& who, const char* address, int serial) {
    return ask(who, "hello", {{"address", address}, {"serial", serial}});
  };
  const Holder a = site.holder("a"), visitor = site.holder("a", 0);
  const std::string id = chunk_id("", "1");
  const auto commit = [&](int serial, const std::string& ids) {
    return ask(a, "commit", {{"head", a.state({{"serial", serial}})}}, ids);
  };
  const auto commit_guarded = [&](Json head, const std::string& ids) {
    head["run"] = "x";
    return ask(a, "commit", {{"head", a.state(head)}, {"receipts", *receipts.rbegin()}}, ids);
  };
  CHECK(hello(site.holder("stranger"), "10.0.0.9", 1) == "Forbidden");
  CHECK(hello(visitor, "10.0.0.9", 1) == "BadRequest");
  CHECK(hello(a, "10.0.0.2", 5) == "");
  CHECK(hello(a, "10.0.0.3", 4) == "");
  CHECK(moved == "10.0.0.2");
  CHECK(ask(a, "list", {{"to", "other"}}) == "Forbidden");
  CHECK(ask(a, "put", {{"id", "../../../../../../../x"}}) == "BadRequest");
  CHECK(ask(a, "put", {{"id", id}}, "chunk") == "RequestEntityTooLarge");
  CHECK(ask(visitor, "put", {{"id", id}}, "chunk") == "Forbidden");
  CHECK(commit(1, id) == "Conflict");
  REQUIRE(os::make_dirs(dir + "/kept/a/chunks"));
  REQUIRE(os::write_file_atomic(dir + "/kept/a/chunks/" + id, "chunk"));
  CHECK(commit(2, id) == "");
  CHECK(commit(1, "") == "Conflict");
  CHECK(ask(a, "forget", Json::object(), id) == "");  // as if played again: it stays
  CHECK(ask(visitor, "get", {{"id", id}}) == "chunk");
  const int64_t by_right_clock = epoch_after(1, clock.now());
  const auto head = Statement::read(*keeper.answer(visitor.state({{"op", "head"}, {"to", "k"}})));
  CHECK(with_suggested_epoch(epoch_after(1, WallTime()), head->says) >= by_right_clock);
  const auto is_kept_until_discarded = [&](int number) {
    return keeper.set_aside("").size() == 1 && os::exists(dir + "/kept/a/chunks/" + id) &&
           keeper.set_aside(std::to_string(number)).empty();
  };
  SUBCASE("an earlier release restarts without its data") {
    REQUIRE(os::write_file_atomic(dir + "/kept/a/chunks/" + id, std::string(kLargestChunk, 'x')));
    CHECK(commit(3, id) == "");
    CHECK(hello(a, "10.0.0.2", 6) == "");
    CHECK(commit(7, "") == "");
    CHECK(commit(8, "") == "");
    CHECK(is_kept_until_discarded(3));
    CHECK(commit(9, "") == "");
    CHECK(ask(a, "list", Json::object()) == "");
  }
  SUBCASE("what cannot be read is not taken for empty") {
    const auto unreadable = [&](const std::string& name, const auto& action) {
      const test_support::Unreadable fault(dir + "/kept/a/" + name);
      return action();
    };
    const std::set<std::string> image = receipts;
    CHECK(commit(6, id) == "");
    CHECK(unreadable("chunks", [&] { return ask(a, "list", Json::object()); }) == "InternalError");
    CHECK_FALSE(unreadable("chunks", [&] { return Shelf(dir + "/kept/a").link_chunks(dir + "/links"); }));
    receipts = image;
    CHECK(unreadable("head", [&] { return commit(7, ""); }) == "InternalError");
    CHECK(commit(8, "") == "");
    CHECK(unreadable("aside", [&] { return commit(9, ""); }) == "InternalError");
    CHECK(is_kept_until_discarded(6));
  }
  SUBCASE("a smaller backup is not suspect") {
    REQUIRE(os::write_file_atomic(dir + "/kept/a/chunks/" + id, std::string(kLargestChunk, 'x')));
    int serial = 5;
    SUBCASE("if only the peer has restarted") { CHECK(commit(6, id) == ""); }
    SUBCASE("if the peer was upgraded") {
      CHECK(commit(6, id) == "");
      CHECK(os::remove_file(dir + "/kept/a/commit.json"));
    }
    SUBCASE("if the rest was never committed") { serial = 7; }
    keeper.set_holding(holding);  // It forgets what is not on the disk.
    CHECK(hello(a, "10.0.0.2", serial) == "");
    CHECK(commit(8, "") == "");
    CHECK(keeper.set_aside("").empty());
  }
  SUBCASE("a node is downgraded while a backup is set aside") {
    Json head = {{"serial", 3}};
    head["aside"][0]["serial"] = 1;
    CHECK(commit_guarded(head, id) == "");
    receipts = {keeper.receipts().expected_id("a")};
    CHECK(commit(4, "") == "");
    CHECK(is_kept_until_discarded(1));
  }
  SUBCASE("an earlier release returns from an image that lacks one generation") {
    const std::set<std::string> image = receipts;
    SUBCASE("of its own") { CHECK(commit(6, id) == ""); }
    SUBCASE("of the current release") { CHECK(commit_guarded({{"serial", 6}}, id) == ""); }
    CHECK(receipts.size() == 1);
    receipts = image;  // An image with the host's memory sends no new greeting.
    CHECK(commit(8, "") == "");
    CHECK(commit(9, "") == "");
    CHECK(is_kept_until_discarded(6));
  }
  SUBCASE("an older image is upgraded before it reaches this peer") {
    const std::set<std::string> image = receipts;
    CHECK(commit(6, id) == "");
    receipts = image;
    Json head = {{"serial", 8}};
    head["aside"][0] = {{"serial", 6}, {"pinned", true}};  // The node would release it without a decision.
    CHECK(commit_guarded(head, "") == "");
    CHECK(is_kept_until_discarded(6));
    CHECK(os::list_directory(dir + "/kept/a/aside").value().empty());
  }
  SUBCASE("a generation without a receipt is kept only across a restart") {
    is_disk_full = true;
    CHECK(commit(6, id) == "");
    CHECK(commit(7, id) == "");
    is_disk_full = false;
    CHECK(hello(a, "10.0.0.2", 8) == "");
    keeper.issue_missing_receipts();
    CHECK(commit(9, "") == "");
    CHECK(is_kept_until_discarded(7));
  }
  SUBCASE("backups continue if a node without receipts restarts daily") {
    is_disk_full = true;
    for (int serial = 10; serial < 100; serial += 2) {
      CHECK(hello(a, "10.0.0.2", serial) == "");
      CHECK(commit(serial + 1, id) == "");
    }
    CHECK(keeper.set_aside("").size() == 8);
    const std::vector<Json> points = keeper.restore_points("");
    REQUIRE(points.size() == 33);
    CHECK(is_before_failed_upload(points.front()));  // It follows the "forget" above, and does not count.
    CHECK(json::integer(points.back(), "serial") == 97);
  }
  SUBCASE("a restore point is kept") {
    SUBCASE("after a new greeting") { CHECK(hello(a, "10.0.0.2", 6) == ""); }
    SUBCASE("after a restart with the same greeting") { has_restarted = true; }
    SUBCASE("after the same greeting with an older backup of the peer") {
      keeper.has_given("a", "salt/9");
      CHECK(hello(a, "10.0.0.2", 5) == "");
    }
    SUBCASE("once for an old greeting that repeats") {
      CHECK(hello(a, "10.0.0.2", 3) == "");
      CHECK(commit(6, "") == "");
      CHECK(hello(a, "10.0.0.2", 3) == "");
    }
    SUBCASE("after an interrupted commit") { CHECK(commit(6, chunk_id("", "missing")) == "Conflict"); }
    SUBCASE("after the peer was upgraded") { CHECK(os::remove_file(dir + "/kept/a/commit.json")); }
    for (const int serial : {7, 8}) CHECK(commit(serial, "") == "");
    CHECK(keeper.set_aside("").empty());
    CHECK(keeper.restore_points("").size() == 1);
    CHECK(ask(visitor, "get", {{"id", id}}) == "chunk");
  }
  SUBCASE("a volume does not fit after a restart") {
    CHECK(hello(a, "10.0.0.2", 6) == "");
    CHECK(ask(a, "forget", Json::object()) == "");
    keeper.set_holding(holding);
    for (const int serial : {6, 8, 10}) {
      CHECK(hello(a, "10.0.0.2", serial) == "");
      CHECK(commit(serial + 1, "") == "");
    }
    CHECK(keeper.set_aside("").empty());
    CHECK(ask(visitor, "get", {{"id", id}}) == "chunk");
  }
  SUBCASE("no backup before a failed upload goes without a decision") {
    std::string answer;
    int restarts = 0;
    for (; answer.empty() && restarts < 100; ++restarts) {
      CHECK(hello(a, "10.0.0.2", 10 + 2 * restarts) == "");
      CHECK(ask(a, "forget", Json::object()) == "");
      answer = commit(11 + 2 * restarts, "");
    }
    CHECK(answer == "Conflict");
    const RestorePoints points(dir + "/kept/a");
    points.age_by(std::chrono::days(31));
    points.shrink_to(0);
    CHECK(!points.discard_oldest());
    CHECK(keeper.restore_points("").size() + keeper.set_aside("").size() == restarts - 1);
    CHECK(ask(visitor, "get", {{"id", id}}) == "chunk");
    keeper.restore_points("2");
    CHECK(ask(visitor, "get", {{"id", id}}) == "NotFound");
  }
  SUBCASE("a restore point does not expire") {
    CHECK(commit(6, id) == "");
    CHECK(hello(a, "10.0.0.2", 7) == "");
    CHECK(commit(8, "") == "");
    SUBCASE("if the node reports a missing volume") { keeper.note_missing_volume("a"); }
    SUBCASE("if its entry is damaged") {
      CHECK(os::write_file_atomic(dir + "/kept/a/restore-points/6/entry.json", "{"));
    }
    RestorePoints(dir + "/kept/a").age_by(std::chrono::days(31));
    CHECK(keeper.restore_points("").size() == 1);
    CHECK(keeper.restore_points("6").empty());
  }
  SUBCASE("a restore point stays") {
    RestorePoints(dir + "/kept/a").note_commit();  // It undoes the "forget" above.
    keeper.set_holding(holding);
    CHECK(hello(a, "10.0.0.2", 6) == "");
    CHECK(commit(7, "") == "");
    const RestorePoints points(dir + "/kept/a");
    points.age_by(std::chrono::days(29));
    CHECK(!points.discard_oldest());
    CHECK(ask(visitor, "get", {{"id", id}}) == "chunk");
    SUBCASE("until it is discarded") { keeper.restore_points("2"); }
    SUBCASE("until it expires") { points.age_by(std::chrono::days(2)); }
    SUBCASE("until there is a newer one and no room") {
      CHECK(hello(a, "10.0.0.2", 8) == "");
      CHECK(commit(9, "") == "");
    }
    CHECK(ask(visitor, "get", {{"id", id}}) == "NotFound");
  }
  SUBCASE("backups continue if the receipt can never be checked") {
    is_reachable = false;
    for (const int serial : {6, 7}) CHECK(commit(serial, "") == "ServiceUnavailable");
    for (const int serial : {8, 9}) CHECK(commit(serial, "") == "");
    CHECK(is_kept_until_discarded(2));
  }
  SUBCASE("a restart with the same disk sets nothing aside") {
    SUBCASE("after a downgrade") {
      Receipts of_node(dir + "/node", send);
      for (const int serial : {3, 6})
        CHECK(of_node.commit_to(holding, {"k", ""}, serial, [&](auto&) {
          CHECK(commit_guarded({{"serial", serial}}, id) == "");
          return Shelf(dir + "/node/k").commit("", "");
        }));
      const std::vector<std::string> stored = os::list_directory(dir + "/node/k/chunks").value();
      REQUIRE(stored.size() == 1);
      receipts = {stored[0]};
    }
    SUBCASE("after a power cut during a commit") {
      is_reachable = false;
      CHECK(commit(6, "") == "ServiceUnavailable");
      is_reachable = true;
    }
    SUBCASE("after the peer was upgraded") {
      CHECK(os::remove_file(dir + "/kept/a/receipt"));
      keeper.set_holding(holding);
      CHECK(hello(a, "10.0.0.2", 5) == "");
    }
    keeper.issue_missing_receipts();
    CHECK(hello(a, "10.0.0.2", 7) == "");
    CHECK(commit(8, "") == "");
    CHECK(keeper.set_aside("").empty());
  }
  const Holder heir = site.holder("a", 2);
  SUBCASE("a replacement of an earlier release has not seen this peer's backup") {
    CHECK(commit(3, id) == "");  // The visitor has seen generation 2.
    CHECK(hello(heir, "10.0.0.4", 1) == "");
    CHECK(ask(heir, "commit", {{"head", heir.state({{"serial", 5}})}}) == "");
    CHECK(is_kept_until_discarded(3));
  }
  CHECK(hello(heir, "10.0.0.4", 1) == "");
  CHECK(hello(a, "10.0.0.2", 99) == "Gone");
  CHECK(commit(3, "") == "Gone");
  CHECK(moved == "10.0.0.4");
  SUBCASE("a configuration lacks a member") {
    for (const int revision : {0, 1}) {
      holding.value["members"].erase("a");
      holding.value["revision"] = revision;
      keeper.set_holding(holding);
      CHECK(os::exists(dir + "/kept/a") == (revision == 0));
    }
  }
  CHECK(os::remove_tree(dir));
}

}  // namespace
}  // namespace skerry::estate
