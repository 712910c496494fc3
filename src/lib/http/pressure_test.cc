#include "lib/http/pressure.h"

#include <doctest/doctest.h>

#include <map>

using namespace skerry;
using namespace skerry::http;

namespace {

TEST_CASE("pressure: of one party who holds most for longest goes, and one may hold any amount") {
  using std::chrono::seconds;
  struct {
    const char* what;
    std::vector<Holder> holders;
    std::vector<size_t> cut;
  } rows[] = {
      {"nobody", {}, {}},
      {"they fit", {{{}, 50}, {{}, 50}, {{}, 70}}, {}},
      {"one alone may be any size", {{{}, 10'000}}, {}},
      {"one large answer beside small ones", {{{}, 10'000}, {{}, 10}, {{}, 10}}, {}},
      {"the older of two large ones", {{{}, 500, seconds(1)}, {{}, 500, seconds(9)}}, {1}},
      {"small ones that are old stay while a large one is enough",
       {{{}, 1, seconds(60)}, {{}, 300, seconds(2)}, {{}, 300, seconds(3)}},
       {2}},
      {"as many as it takes",
       {{{}, 200, seconds(4)}, {{}, 200, seconds(3)}, {{}, 200, seconds(2)}, {{}, 90, seconds(1)}},
       {0, 1}},
      {"what a handler works on cannot go", {{{}, 500, seconds(9), false}, {{}, 500, seconds(1)}}, {1}},
      {"nor can it be helped if all are such", {{{}, 500, seconds(9), false}, {{}, 500, seconds(1), false}}, {}},
  };
  for (auto& r : rows) {
    CAPTURE(r.what);
    CHECK(choose_to_cut(r.holders, 100) == r.cut);
  }
}

TEST_CASE("pressure: the party that holds most loses, until another one does; essential ones come last") {
  const Party tenant{"tenant"}, other{"other"}, node{"node", true};
  auto lost = [](std::vector<Holder> holders, size_t max) {
    std::map<std::string, int> count;
    for (size_t i : choose_to_cut(holders, max)) count[holders[i].party.name]++;
    return count;
  };
  std::vector<Holder> all;
  for (int i = 0; i < 60; i++) all.push_back({tenant, 1});
  for (int i = 0; i < 20; i++) all.push_back({other, 1, std::chrono::hours(1)});
  for (int i = 0; i < 90; i++) all.push_back({node, 1, std::chrono::hours(1)});
  using Lost = std::map<std::string, int>;
  CHECK(lost(all, 149) == Lost{{"tenant", 20}});
  const Lost even = lost(all, 109);  // 20 places are left for the two
  CHECK(even.at("tenant") == 50);
  CHECK(even.at("other") == 10);
  CHECK(lost(all, 79) == Lost{{"tenant", 60}, {"other", 20}, {"node", 10}});
}

TEST_CASE("pressure: who takes many addresses of an IPv6 network costs others nothing, and its neighbours least") {
  CHECK(party_at("10.0.0.7").name == "10.0.0.7");
  CHECK(party_at("10.0.0.7").grouped() == "10.0.0.7");
  CHECK(party_at("::ffff:10.0.0.7").name == "10.0.0.7");
  CHECK(party_at("2001:db8:0:1::7").name == "2001:db8:0:1::7");
  CHECK(party_at("2001:db8:0:1::7").grouped() == party_at("2001:db8:0:1:ffff::1").grouped());
  CHECK(party_at("2001:db8:0:1::7").grouped() != party_at("2001:db8:0:2::7").grouped());
  CHECK(party_at("unix").grouped() == "unix");

  std::vector<Holder> all;
  for (int i = 0; i < 5; ++i) all.push_back({party_at("2001:db8:0:2::1"), 1});
  for (int i = 0; i < 5; ++i) all.push_back({party_at("2001:db8:0:1::1"), 1});  // a neighbour
  for (int i = 0; i < 20; ++i) all.push_back({party_at("2001:db8:0:1::bad"), 1});
  for (int i = 0; i < 20; ++i) all.push_back({party_at("2001:db8:0:1::1:" + std::to_string(i)), 1});
  std::map<std::string, int> lost;
  for (size_t i : choose_to_cut(all, 34)) ++lost[all[i].party.name];
  CHECK(lost == std::map<std::string, int>{{"2001:db8:0:1::bad", 15}});
  lost.clear();
  for (size_t i : choose_to_cut(all, 9)) ++lost[all[i].party.name];
  CHECK(!lost.contains("2001:db8:0:2::1"));
}

}  // namespace
