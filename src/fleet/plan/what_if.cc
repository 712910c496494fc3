// Nothing is worked out twice: a change is known by the inputs before and after it, its verdict by that and the rules.
// What remains for each site is what is really its own, and the sums of its room.
#include "fleet/plan/what_if.h"

#include <algorithm>

#include "base/strings.h"
#include "fleet/layout/memo.h"
#include "fleet/plan/rehearsal.h"
#include "fleet/plan/tally.h"
#include "tree/tree.h"

namespace skerry::fleet {
namespace {

constexpr size_t kKeptWrites = 4000, kKeptVerdicts = 16000, kKeptRehearsals = 200;

struct NotedChange {
  ApplicationChange change{};
  std::string key{};
  Tally::Outcome outcome{};
  RuleChanges rules{};
  std::string rules_digest{};
  bool changes_rules = false;
  bool defines_kinds = false;
};
using NotedChanges = std::vector<std::shared_ptr<const NotedChange>>;

struct NotedVerdict {
  std::vector<size_t> findings{};
  Demand demand{};
  ApplicationChange::Write of{};  // keeps the objects by whose addresses it is found

  void add(const NotedVerdict& other) {
    findings.insert(findings.end(), other.findings.begin(), other.findings.end());
    demand.add(other.demand);
  }
};

// The inputs of an application before and after; "": it is not there.
struct InputPair {
  std::string before{}, after{};
};

void note_rule_changes(NotedChange& noted) {
  std::string text;
  for (const auto& write : noted.change.writes) {
    const RenderedObjectPtr& object = write.after ? write.after : write.before;
    if (!is_rule(object->value)) continue;
    noted.defines_kinds |= json::str(object->value, "kind") == "CustomResourceDefinition";
    noted.changes_rules |= write.changes;
    (write.after ? noted.rules.written : noted.rules.removed).push_back(object);
    text += (write.after ? "+" : "-") + json::dump(object->value);
  }
  if (!text.empty()) noted.rules_digest = tree::digest_of(text);
}

class WhatIf {
 public:
  explicit WhatIf(Layout& commit) : commit_(commit) {}

  // `last`: null if the site runs nothing.
  void add(const PlannedSite& site, const Result<std::unique_ptr<Layout>>& last) {
    site_ = &site.profile;
    last_ = last ? last->get() : nullptr;
    outcome_ = {};
    last_is_known_ = true;
    if (!last) note_unknown_last(last.error());
    if (const auto inputs = input_pairs()) check(site, *inputs);
    else note({"render", inputs.error().message});
    tally_.add_site(site_->name, std::move(outcome_));
  }

  const Tally& tally() const { return tally_; }

 private:
  void note(const Finding& finding) { outcome_.findings.insert(tally_.note(finding, site_->name)); }

  void note_unknown_last(const Error& why) {
    last_is_known_ = false;
    note({"unchecked", "checked as a new site, since its last state is not known: " + why.message, false});
  }

  Result<std::map<std::string, InputPair>> input_pairs() {
    std::map<std::string, InputPair> out;
    for (Assignment& one : TRY(commit_.assignments(*site_))) out[one.name].after = std::move(one.inputs);
    if (!last_) return out;
    auto before = last_->assignments(*site_);
    if (!before) note_unknown_last(before.error());
    else
      for (Assignment& one : *before) out[one.name].before = std::move(one.inputs);
    return out;
  }

  std::shared_ptr<const NotedChange> change_of(const std::string& name, const InputPair& inputs) {
    const std::string key = inputs.before + ">" + inputs.after;
    auto noted = changes_.find<NotedChange>(key);
    if (noted) return noted;
    noted = std::make_shared<NotedChange>(NotedChange{.key = std::to_string(++serial_)});
    const Result<PackagePtr> after = inputs.after.empty() ? PackagePtr() : commit_.package(*site_, name);
    if (after) {
      const PackagePtr before = inputs.before == inputs.after ? *after
                                : inputs.before.empty()       ? nullptr
                                                              : last_->package(*site_, name).value_or(nullptr);
      noted->change = ApplicationChange::between(name, before.get(), after->get());
    } else {
      noted->change.findings.push_back({"render", after.error().message, true, name});
    }
    if (!noted->change.action.empty()) noted->outcome.changes.insert(tally_.note(noted->change, site_->name));
    for (const Finding& finding : noted->change.findings)
      noted->outcome.findings.insert(tally_.note(finding, site_->name));
    note_rule_changes(*noted);
    defines_kinds_[name] |= noted->defines_kinds;
    changes_.keep(key, noted, 1 + noted->change.writes.size());
    return noted;
  }

  // Sites tell their kinds but not their schemas. Which applications have those is learnt at the first site of each.
  bool may_define_kinds(const std::string& name) const {
    const auto it = defines_kinds_.find(name);
    return it == defines_kinds_.end() || it->second;
  }

  void check(const PlannedSite& site, const std::map<std::string, InputPair>& inputs) {
    NotedChanges changes;
    for (const auto& [name, pair] : inputs)
      if (pair.before != pair.after) changes.push_back(change_of(name, pair));
    if (changes.empty()) return;
    // Under new rules what stays is judged again: its pods would be refused when they are next made.
    const bool everything = std::ranges::any_of(changes, [](const auto& one) { return one->changes_rules; });
    for (const auto& [name, pair] : inputs)
      if (pair.before == pair.after && (everything || may_define_kinds(name))) changes.push_back(change_of(name, pair));
    for (const auto& one : changes) {
      outcome_.changes.insert(one->outcome.changes.begin(), one->outcome.changes.end());
      outcome_.findings.insert(one->outcome.findings.begin(), one->outcome.findings.end());
    }
    if (outcome_.changes.empty()) return;

    turn_to_rules(changes);
    NotedVerdict all;
    for (const auto& one : changes) all.add(*verdict_on(*one, everything));
    outcome_.findings.insert(all.findings.begin(), all.findings.end());
    check_site(site, all.demand);
  }

  void check_site(const PlannedSite& site, const Demand& demand) {
    if (!site_->rules) note({"unchecked", "the site has not told its kinds and policies", false});
    if (!rehearsal_->unchecked().empty())
      note({"unchecked", "at the site these have a say, too: " + join(rehearsal_->unchecked(), "; ").substr(0, 500),
            false});
    auto room = json::parse_json(site.room);
    if (!room || !room->is_object()) return note({"unchecked", "the site has not told its capacity", false});
    if (!last_is_known_) room->erase("taken");  // or what it runs would count twice
    for (const Finding& finding : check_room(demand, *room, rehearsal_->quota_limits())) note(finding);
  }

  void turn_to_rules(const NotedChanges& changes) {
    RuleChanges all;
    std::string text = site_->rules ? site_->rules->digest : "-";
    for (const auto& one : changes) {
      text += one->rules_digest;
      all.removed.insert(all.removed.end(), one->rules.removed.begin(), one->rules.removed.end());
      all.written.insert(all.written.end(), one->rules.written.begin(), one->rules.written.end());
      if (!one->change.made_namespace.empty()) all.namespaces.insert(one->change.made_namespace);
    }
    for (const std::string& ns : all.namespaces) text += " " + ns;
    rules_key_ = tree::digest_of(text);
    rehearsal_ = rehearsals_.find<Rehearsal>(rules_key_);
    if (rehearsal_) return;
    rehearsal_ = std::make_shared<Rehearsal>(site_->rules.get(), all);
    rehearsals_.keep(rules_key_, rehearsal_, 1 + all.written.size() / 4);
  }

  std::shared_ptr<NotedVerdict> verdict_on(const NotedChange& noted, bool everything) {
    const std::string key = rules_key_ + (everything ? "+" : "-") + noted.key;
    auto verdict = verdicts_.find<NotedVerdict>(key);
    if (verdict) return verdict;
    verdict = std::make_shared<NotedVerdict>();
    for (const auto& write : noted.change.writes)
      if (write.changes || everything) verdict->add(*verdict_on(write, noted.change.name));
    verdicts_.keep(key, verdict);
    return verdict;
  }

  std::shared_ptr<NotedVerdict> verdict_on(const ApplicationChange::Write& write, const std::string& application) {
    const auto address = [](const RenderedObjectPtr& object) {
      return " " + std::to_string(reinterpret_cast<uintptr_t>(object.get()));
    };
    const std::string key = rules_key_ + application + address(write.before) + address(write.after);
    auto verdict = verdicts_.find<NotedVerdict>(key);
    if (verdict) return verdict;
    WriteVerdict said =
        rehearsal_->write(write.before ? &write.before->value : nullptr, write.after ? &write.after->value : nullptr);
    verdict = std::make_shared<NotedVerdict>(NotedVerdict{.demand = std::move(said.demand), .of = write});
    for (Finding& finding : said.findings) {
      finding.application = application;
      finding.object = write.object + (write.after ? " (" + write.after->origin + ")" : "");
      verdict->findings.push_back(tally_.note(finding, site_->name));
    }
    verdicts_.keep(key, verdict, 8);
    return verdict;
  }

  Layout& commit_;
  Tally tally_;
  Memo changes_{kKeptWrites}, verdicts_{kKeptVerdicts}, rehearsals_{kKeptRehearsals};
  std::map<std::string, bool> defines_kinds_;
  size_t serial_ = 0;

  // Of the site whose turn it is.
  const SiteProfile* site_ = nullptr;
  Layout* last_ = nullptr;
  bool last_is_known_ = true;
  std::string rules_key_;
  std::shared_ptr<Rehearsal> rehearsal_;
  Tally::Outcome outcome_;
};

}  // namespace

Json what_if(const std::string& revision, Layout& commit, const std::vector<PlannedSite>& sites,
             const LayoutAt& layout_at, const std::function<bool()>& goes_on) {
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
  WhatIf work(commit);
  Result<std::unique_ptr<Layout>> last = std::unique_ptr<Layout>();
  std::string last_revision;
  for (const PlannedSite* site : order) {
    if (goes_on && !goes_on()) return Json();
    if (site->revision != last_revision) last = layout_at(last_revision = site->revision);
    work.add(*site, last);
  }
  return work.tally().report(revision);
}

}  // namespace skerry::fleet
