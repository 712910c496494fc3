#include "delivery/fleet/plan/examiner.h"

#include <algorithm>
#include <ctime>

#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {
namespace {

// For all writes at one site. Of the processor, so that a busy machine checks as much as an idle one.
constexpr seconds kRehearsalTime{5};

std::chrono::nanoseconds time_of_this_thread() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

// Of an application, before and after; "": it is not there.
struct Examiner::Inputs {
  std::string name{}, before{}, after{};
};

struct Examiner::Change {
  std::shared_ptr<const Examination::Change> told{};
  std::vector<ApplicationChange::Write> writes{};
  std::string key{};  // of its verdicts; "": it is not kept, and neither are they
  RuleChanges rules{};
  std::string rules_digest{};
  bool changes_rules = false;
  bool defines_kinds = false;

  void note_rules() {
    std::string text;
    for (const auto& write : writes) {
      const RenderedObjectPtr& object = write.after ? write.after : write.before;
      if (!is_rule(object->value)) continue;
      defines_kinds |= json::str(object->value, "kind") == "CustomResourceDefinition";
      changes_rules |= write.changes;
      (write.after ? rules.written : rules.removed).push_back(object);
      text += (write.after ? "+" : "-") + json::dump(object->value);
    }
    if (!text.empty()) rules_digest = tree::digest_of(text);
  }
};

struct Examiner::Verdict {
  std::vector<std::shared_ptr<const Finding>> findings{};
  Demand demand{};
  bool given_up = false;                // on some write
  RenderedObjectPtr before{}, after{};  // by whose addresses it is found

  void add(const Verdict& other) {
    findings.insert(findings.end(), other.findings.begin(), other.findings.end());
    demand.add(other.demand);
    given_up |= other.given_up;
  }
};

void Examiner::compare_with(const Result<std::unique_ptr<Layout>>& last) {
  if (!last) last_ = last.error();
  else last_ = *last ? (*last)->twin(commit_.get()) : nullptr;
}

bool Examiner::is_wanted() {
  called_off_ = called_off_ || (goes_on_ && !goes_on_());
  return !called_off_;
}

bool Examiner::may_rehearse() { return is_wanted() && time_of_this_thread() < rehearses_until_; }

std::optional<Examination> Examiner::examine(const PlannedSite& site, const DefinesKinds& defines_kinds) {
  if (!is_wanted()) return std::nullopt;
  site_ = &site;
  found_ = {};
  last_is_known_ = true;
  if (!last_) note_unknown_last(last_.error());
  if (const auto inputs = all_inputs()) check(*inputs, defines_kinds);
  else found_.of_layout.push_back({"render", inputs.error().message});
  if (called_off_) return std::nullopt;
  return std::move(found_);
}

void Examiner::note_unknown_last(const Error& why) {
  last_is_known_ = false;
  found_.of_layout.push_back(
      {"unchecked", "checked as a new site, since its last state is not known: " + why.message, false});
}

// By name, as both lists of assignments are.
Result<std::vector<Examiner::Inputs>> Examiner::all_inputs() {
  std::vector<Assignment> after = TRY(commit_->assignments(site_->profile)), before;
  if (last_ && *last_) {
    if (auto told = (*last_)->assignments(site_->profile)) before = std::move(*told);
    else note_unknown_last(told.error());
  }
  std::vector<Inputs> out;
  out.reserve(std::max(before.size(), after.size()));
  for (auto was = before.begin(), is = after.begin(); was != before.end() || is != after.end();) {
    const int order = was == before.end() ? 1 : is == after.end() ? -1 : was->name.compare(is->name);
    Inputs& one = out.emplace_back(Inputs{.name = order < 0 ? was->name : is->name});
    if (order <= 0) one.before = std::move((was++)->inputs);
    if (order >= 0) one.after = std::move((is++)->inputs);
  }
  return out;
}

std::shared_ptr<const Examiner::Change> Examiner::change_of(const Inputs& inputs) {
  const std::string key = inputs.before + ">" + inputs.after;
  auto noted = changes_.find<Change>(key);
  if (noted) return noted;
  const SiteProfile& site = site_->profile;
  const std::string& name = inputs.name;
  const auto last = last_changes_.find<Change>(name);
  ApplicationChange change{.name = name};
  const Result<PackagePtr> after = inputs.after.empty() ? PackagePtr() : commit_->package(site, name);
  if (after) {
    const PackagePtr before = inputs.before == inputs.after ? *after
                              : inputs.before.empty()       ? nullptr
                                                            : (*last_)->package(site, name).value_or(nullptr);
    change = ApplicationChange::between(name, before.get(), after->get(),
                                        last ? std::span(last->writes) : std::span<const ApplicationChange::Write>());
  } else {
    change.findings.push_back({"render", after.error().message, true, name});
  }
  noted = std::make_shared<Change>(Change{.writes = std::move(change.writes)});
  noted->note_rules();
  noted->told =
      std::make_shared<Examination::Change>(Examination::Change{key, std::move(change), noted->defines_kinds});
  if (recurrence_.is_worth_keeping(name, key)) {
    noted->key = std::to_string(++serial_);
    changes_.keep(key, noted, 1 + noted->writes.size());
  }
  last_changes_.keep(name, noted, 1 + noted->writes.size());
  return noted;
}

void Examiner::check(const std::vector<Inputs>& inputs, const DefinesKinds& defines_kinds) {
  Changes changes;
  for (const Inputs& one : inputs)
    if (one.before != one.after && is_wanted()) changes.push_back(change_of(one));
  if (changes.empty()) return;
  const auto counts = [](const Inputs& one) { return !one.before.empty() && one.name != kSettingsApplication; };
  const auto vanishes = [&](const Inputs& one) { return counts(one) && one.after.empty(); };
  if (2 * std::ranges::count_if(inputs, vanishes) > std::ranges::count_if(inputs, counts))
    found_.of_layout.push_back(
        {"prune", "more than half of its applications would be deleted: the site waits for skerry hub confirm", false});
  // Under new rules what stays is judged again: its pods would be refused when they are next made.
  const bool everything = std::ranges::any_of(changes, [](const auto& one) { return one->changes_rules; });
  for (const Inputs& one : inputs) {
    if (one.before != one.after || !is_wanted()) continue;
    const auto defines = defines_kinds.find(one.name);
    if (everything || defines == defines_kinds.end() || defines->second) changes.push_back(change_of(one));
  }
  for (const auto& one : changes) found_.changes.push_back(one->told);
  if (std::ranges::all_of(found_.changes, [](const auto& one) { return one->change.action.empty(); })) return;

  rehearses_until_ = time_of_this_thread() + kRehearsalTime;
  turn_to_rules(changes);
  Verdict all;
  for (const auto& one : changes) all.add(*verdict_on(*one, everything));
  found_.of_writes = std::move(all.findings);
  if (!all.given_up) return check_site(all.demand);
  found_.of_site.push_back(
      {"unchecked", "the site's rules take too long: some objects were not checked, nor was its capacity", false});
}

void Examiner::check_site(const Demand& demand) {
  const auto unchecked = [&](std::string why) { found_.of_site.push_back({"unchecked", std::move(why), false}); };
  if (!site_->profile.rules) unchecked("the site has not reported its kinds and policies");
  if (!rehearsal_->unchecked().empty())
    unchecked("these also decide on admission at the site: " + join(rehearsal_->unchecked(), "; ").substr(0, 500));
  auto room = json::parse_json(site_->room);
  if (!room || !room->is_object()) return unchecked("the site has not reported its capacity");
  if (!last_is_known_) room->erase("taken");  // or what it runs would count twice
  for (Finding& finding : check_room(demand, *room, rehearsal_->quota_limits()))
    found_.of_site.push_back(std::move(finding));
}

void Examiner::turn_to_rules(const Changes& changes) {
  const SiteRules* rules = site_->profile.rules.get();
  RuleChanges all;
  std::string text = rules ? rules->digest : "-";
  for (const auto& one : changes) {
    text += one->rules_digest;
    all.removed.insert(all.removed.end(), one->rules.removed.begin(), one->rules.removed.end());
    all.written.insert(all.written.end(), one->rules.written.begin(), one->rules.written.end());
    if (const std::string& ns = one->told->change.made_namespace; !ns.empty()) all.namespaces.insert(ns);
  }
  for (const std::string& ns : all.namespaces) text += " " + ns;
  found_.rules = tree::digest_of(text);
  rehearsal_ = rehearsals_.find<Rehearsal>(found_.rules);
  if (rehearsal_) return;
  rehearsal_ = std::make_shared<Rehearsal>(rules, all, [this] { return may_rehearse(); });
  rehearsals_.keep(found_.rules, rehearsal_, 1 + all.written.size() / 4);
}

std::shared_ptr<Examiner::Verdict> Examiner::verdict_on(const Change& change, bool everything) {
  const std::string key = found_.rules + (everything ? "+" : "-") + change.key;
  auto verdict = verdicts_.find<Verdict>(key);
  if (verdict) return verdict;
  verdict = std::make_shared<Verdict>();
  for (const auto& write : change.writes)
    if (write.changes || everything) verdict->add(*verdict_on(write, change));
  if (!change.key.empty()) verdicts_.keep(key, verdict);
  return verdict;
}

std::shared_ptr<Examiner::Verdict> Examiner::verdict_on(const ApplicationChange::Write& write, const Change& of) {
  const std::string& application = of.told->change.name;
  const auto address = [](const RenderedObjectPtr& object) {
    return " " + std::to_string(reinterpret_cast<uintptr_t>(object.get()));
  };
  const std::string key = found_.rules + application + address(write.before) + address(write.after);
  auto verdict = verdicts_.find<Verdict>(key);
  if (verdict) return verdict;
  WriteVerdict said = rehearsal_->write(write.before ? &write.before->value : nullptr,
                                        write.after ? &write.after->value : nullptr, [this] { return may_rehearse(); });
  verdict = std::make_shared<Verdict>(Verdict{
      .demand = std::move(said.demand), .given_up = said.given_up, .before = write.before, .after = write.after});
  for (Finding& finding : said.findings) {
    finding.application = application;
    finding.object = write.object + (write.after ? " (" + write.after->origin + ")" : "");
    verdict->findings.push_back(std::make_shared<const Finding>(std::move(finding)));
  }
  if (write.recurs || !of.key.empty()) verdicts_.keep(key, verdict, 8);
  return verdict;
}

}  // namespace skerry::fleet
