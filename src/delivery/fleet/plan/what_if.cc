// Sites are examined in rounds, by several threads, and then counted in their order by one. So the report is the same
// whichever thread had which site.
#include "delivery/fleet/plan/what_if.h"

#include <algorithm>
#include <deque>

#include "delivery/fleet/plan/examiner.h"
#include "delivery/fleet/plan/tally.h"
#include "lib/base/small_blocks.h"
#include "lib/base/thread.h"

namespace skerry::fleet {
namespace {

constexpr size_t kLongestRound = 128, kKeptNumbers = 16000;

// An examiner with a thread of its own. The allocator gives its arenas to new threads in turn: with a pool's threads or
// the caller's, two might share one and wait for each other.
class Lane {
 public:
  using Work = std::function<void(Examiner&)>;

  Lane(const Layout& commit, const std::function<bool()>& goes_on)
      : examiner(commit, goes_on), thread_("plan", [this] { run(); }) {}
  ~Lane() { begin(nullptr); }

  void begin(const Work* work) {
    work_ = work;
    busy_.store(1);
  }
  std::exception_ptr wait() {
    busy_.wait(1);
    return std::exchange(thrown_, nullptr);
  }

  Examiner examiner;  // the caller's between wait() and begin()

 private:
  void run() {
    const SmallBlocks blocks;
    for (busy_.wait(0); work_; busy_.wait(0)) {
      try {
        (*work_)(examiner);
      } catch (...) {
        thrown_ = std::current_exception();
      }
      busy_.store(0);
    }
  }

  const Work* work_ = nullptr;  // null: to end
  std::exception_ptr thrown_;
  Awaited<uint32_t> busy_{0};
  Thread thread_;
};

class WhatIf {
 public:
  WhatIf(const Layout& commit, const std::function<bool()>& goes_on, size_t threads) {
    while (lanes_.size() < threads) lanes_.emplace_back(commit, goes_on);
  }

  // They all run `last`. False: given up.
  bool add(std::span<const PlannedSite* const> sites, const Result<std::unique_ptr<Layout>>& last) {
    for (Lane& lane : lanes_) lane.examiner.compare_with(last);
    while (!sites.empty()) {
      const size_t count = std::min(round_, sites.size());
      if (!add_round(sites.first(count))) return false;
      sites = sites.subspan(count);
    }
    return true;
  }

  const Tally& tally() const { return tally_; }

 private:
  void side_by_side(const Lane::Work& work) {
    for (Lane& lane : lanes_) lane.begin(&work);
    std::exception_ptr thrown;
    for (Lane& lane : lanes_)
      if (auto one = lane.wait()) thrown = one;
    if (thrown) std::rethrow_exception(thrown);
  }

  bool add_round(std::span<const PlannedSite* const> sites) {
    std::vector<std::optional<Examination>> found(sites.size());
    std::atomic<size_t> next{0};
    if (sites.size() > 1)
      side_by_side([&](Examiner& examiner) {
        for (size_t i; (i = next++) < sites.size();) found[i] = examiner.examine(*sites[i], defines_kinds_);
      });
    bool learnt = false;
    for (size_t i = 0; i < sites.size(); ++i) {
      // What is learnt at one site holds for the next, which was examined without it.
      if (learnt || !found[i]) found[i] = lanes_.front().examiner.examine(*sites[i], defines_kinds_);
      if (!found[i]) return false;
      learnt |= learn_from(*found[i]);
      count(sites[i]->profile.name, *found[i]);
    }
    round_ = learnt ? 1 : std::min(2 * round_, kLongestRound);
    return true;
  }

  // Which applications define kinds is learnt at the first site of each. False: nothing new.
  bool learn_from(const Examination& found) {
    bool learnt = false;
    for (const auto& one : found.changes) {
      const auto [known, is_new] = defines_kinds_.try_emplace(one->change.name, false);
      learnt |= is_new || (one->defines_kinds && !known->second);
      known->second |= one->defines_kinds;
    }
    return learnt;
  }

  void count(const std::string& site, const Examination& found) {
    Tally::Outcome outcome;
    for (const Finding& finding : found.of_layout) outcome.findings.insert(tally_.note(finding, site));
    for (const auto& change : found.changes) {
      const auto numbers = numbers_of(*change, site);
      outcome.changes.insert(numbers->changes.begin(), numbers->changes.end());
      outcome.findings.insert(numbers->findings.begin(), numbers->findings.end());
    }
    for (const auto& finding : found.of_writes) outcome.findings.insert(number_of(*finding, found.rules, site));
    for (const Finding& finding : found.of_site) outcome.findings.insert(tally_.note(finding, site));
    tally_.add_site(site, std::move(outcome));
  }

  // What sites share is noted for the first of them alone: it stays one entry even if a later one's name stands in it.
  std::shared_ptr<Tally::Outcome> numbers_of(const Examination::Change& one, const std::string& site) {
    auto numbers = numbers_.find<Tally::Outcome>(one.inputs);
    if (numbers) return numbers;
    numbers = std::make_shared<Tally::Outcome>();
    if (!one.change.action.empty()) numbers->changes.insert(tally_.note(one.change, site));
    for (const Finding& finding : one.change.findings) numbers->findings.insert(tally_.note(finding, site));
    numbers_.keep(one.inputs, numbers);
    return numbers;
  }

  size_t number_of(const Finding& finding, const std::string& rules, const std::string& site) {
    std::string key = rules + (finding.breaks ? "!" : "?");
    for (const std::string* part : {&finding.check, &finding.application, &finding.object, &finding.message})
      key.append(*part).push_back('\0');
    if (const auto known = numbers_.find<size_t>(key)) return *known;
    const size_t number = tally_.note(finding, site);
    numbers_.keep(key, std::make_shared<size_t>(number));
    return number;
  }

  std::deque<Lane> lanes_;
  DefinesKinds defines_kinds_;
  size_t round_ = 1;  // of how many sites; few while there is something to learn
  Tally tally_;
  Memo numbers_{kKeptNumbers};
};

}  // namespace

Json what_if(const std::string& revision, const Layout& commit, const std::vector<PlannedSite>& sites,
             const LayoutAt& layout_at, const std::function<bool()>& goes_on, size_t threads) {
  // Those that are alike come one after the other, while what they share is still kept.
  std::vector<const PlannedSite*> order;
  for (const PlannedSite& site : sites) order.push_back(&site);
  std::sort(order.begin(), order.end(), [](const PlannedSite* a, const PlannedSite* b) {
    const auto key = [](const PlannedSite* site) {
      const SiteProfile& profile = site->profile;
      return std::array<std::string_view, 3>{site->revision, profile.rules ? profile.rules->digest : std::string_view(),
                                             profile.name};
    };
    return key(a) < key(b);
  });
  WhatIf work(commit, goes_on, threads);
  for (auto first = order.begin(), end = first; first != order.end(); first = end) {
    const std::string& runs = (*first)->revision;
    end = std::find_if(first, order.end(), [&](const PlannedSite* site) { return site->revision != runs; });
    if (!work.add({first, end}, runs.empty() ? std::unique_ptr<Layout>() : layout_at(runs))) return Json();
  }
  return work.tally().report(revision);
}

}  // namespace skerry::fleet
