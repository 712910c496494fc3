#include "net/podnet/nftables.h"

#include <doctest/doctest.h>
#include <netinet/in.h>
#include <sched.h>

#include <atomic>
#include <cstdio>
#include <thread>

#include "net/podnet/kernel_watch.h"

namespace skerry::network {
namespace {

std::string nft_says(const std::string& arguments) {
  std::string out;
  FILE* pipe = popen(("PATH=$PATH:/usr/sbin nft " + arguments + " 2>&1").c_str(), "r");
  for (int c; (c = fgetc(pipe)) != EOF;) out += static_cast<char>(c);
  pclose(pipe);
  return out;
}

// In a network namespace of its own.
void with_nft(const std::function<void(Netlink&)>& test) {
  std::thread([&] {
    if (unshare(CLONE_NEWNET) != 0 || !nft_says("list ruleset").empty()) {
      MESSAGE("skipped: needs root and nft");
      return;
    }
    auto netlink = Netlink::open(NETLINK_NETFILTER);
    test(*netlink);
  }).join();
}

Table table_of_everything() {
  auto range = [](const char* text) { return *IpRange::parse(text); };
  Table t{"t", {{"forward", Hook::kForward, "filter", 0, {}}, {"pod", std::nullopt, "", 0, {}}}, {}};
  t.sets = {
      {"nets",
       {Field::kSource4},
       Set::kIntervals,
       {Element::of(range("10.0.0.0/8")), Element::of(range("10.1.0.0/16")), Element::of(range("128.0.0.0/1"))}},
      {"ports", {Field::kDestinationPort}, Set::kIntervals, {{Key().port(80), Key().port(90)}, {Key().port(91)}}},
      {"links", {Field::kInName}, Set::kVerdicts, {{Key().interface("veth1"), {}, {Verdict::kGoto, "pod"}}}},
      {"many", {Field::kDestination6, Field::kProtocol, Field::kDestinationPort}, Set::kPlain},
  };
  for (uint64_t i = 1; i <= 6000; ++i)
    t.sets[3].elements.push_back({Key().address(range("fd00::").address.plus(i)).protocol(IPPROTO_TCP).port(443)});
  t.chains[0].rules = {Rule().connection_direction(true).connection_state(Rule::kEstablished).accept(),
                       Rule().verdict_from("links", {Field::kInName}), Rule().out_interface("sk*").clamp_mss()};
  t.chains[1].rules = {Rule().in_set("nets", {Field::kSource4}, true).go_back(),
                       Rule().in_set("many", t.sets[3].key).accept(),
                       Rule().source(range("fd00:1::/33")).protocol(IPPROTO_UDP).destination_ports(5, 9).reject(0)};
  return t;
}

TEST_CASE("nftables: nft reads what was meant, and a difference leads to the same as the whole") {
  with_nft([](Netlink& netlink) {
    nft_says("add table ip t");
    const Table first = table_of_everything();
    CHECK(update_table(netlink, first, nullptr).has_value());
    CHECK(nft_says("list tables") == "table inet t\n");
    const std::string listed = nft_says("list ruleset");
    for (const char* part :
         {"{ 10.0.0.0/8, 128.0.0.0/1 }", "{ 80-91 }", "\"veth1\" : goto pod", "fd00::1770 . tcp . 443",
          "ct direction reply ct state established accept", "iifname vmap @links", "ip saddr != @nets return",
          "oifname \"sk*\"", "maxseg size set rt mtu", "ip6 saddr fd00:1::/33 udp dport 5-9 reject"})
      CHECK_MESSAGE(listed.find(part) != std::string::npos, std::string(part), " in ", nft_says("-t list ruleset"));

    Table second = first;
    second.chains.pop_back();
    second.sets.pop_back();
    second.sets[0].elements.erase(second.sets[0].elements.begin());
    second.sets[2].elements[0].verdict = {Verdict::kDrop};
    second.chains[0].rules.pop_back();
    nft_says("add chain inet t witness");  // would not outlive a replacement
    CHECK(update_table(netlink, second, &first).has_value());
    CHECK(nft_says("delete chain inet t witness") == "");
    const std::string changed = nft_says("list ruleset");
    CHECK(update_table(netlink, second, nullptr).has_value());
    CHECK(changed == nft_says("list ruleset"));

    Table wrong = second;
    wrong.chains[0].rules.push_back(Rule().jump("nowhere"));
    CHECK(!update_table(netlink, wrong, &second).has_value());
    CHECK(changed == nft_says("list ruleset"));
  });
}

TEST_CASE("kernel watch: tells of what others do to a table, not of what Skerry does") {
  with_nft([](Netlink& netlink) {
    std::atomic<int> ours = 0, other = 0;
    auto watch = KernelWatch::table("t", [&] { ++ours; });
    auto witness = KernelWatch::table("other", [&] { ++other; });
    auto told = [](std::atomic<int>& count) {
      for (int i = 0; i < 6000 && count == 0; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
      return count > 0;
    };
    CHECK(update_table(netlink, table_of_everything(), nullptr).has_value());
    nft_says("add table inet other");
    CHECK(told(other));
    CHECK(ours == 0);
    nft_says("flush chain inet t pod");
    CHECK(told(ours));
  });
}

}  // namespace
}  // namespace skerry::network
