#include "delivery/fleet/plan/tally.h"

#include <algorithm>

namespace skerry::fleet {
namespace {

// Beyond so many, all further ones of an application are one.
constexpr size_t kMostEntries = 1000;

std::string without_site_name(std::string text, const std::string& site) {
  const auto in_word = [&](size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at]));
  };
  for (size_t at = 0; !site.empty() && (at = text.find(site, at)) != text.npos; ++at)
    if (!in_word(at - 1) && !in_word(at + site.size())) text.replace(at, site.size(), "*");
  return text;
}

Json json_of_objects(const std::vector<ObjectChange>& objects) {
  Json out = Json::array();
  for (const ObjectChange& object : objects) {
    Json& one = out.emplace_back();
    one["object"] = object.object;
    one["action"] = object.action;
    for (const FieldChange& change : object.fields) {
      Json& field = one["fields"].emplace_back();
      field["path"] = change.path;
      if (!change.from.empty()) field["from"] = change.from;
      if (!change.to.empty()) field["to"] = change.to;
    }
  }
  return out;
}

}  // namespace

size_t Tally::note(const ApplicationChange& change, const std::string& site) {
  const std::string sort = change.name + " " + change.action;
  std::string key;
  for (const ObjectChange& object : change.objects) {
    key.append("\n").append(object.action).append(object.object);
    for (const FieldChange& field : object.fields) key.append(" ").append(field.path);
  }
  key = sort + without_site_name(std::move(key), site);
  if (changes_.size() >= kMostEntries && !change_numbers_.contains(key)) key = sort;
  const auto [it, is_new] = change_numbers_.try_emplace(key, changes_.size());
  if (is_new) {
    Json& shown = changes_.emplace_back(Entry{.site = site, .objects = change.objects}).shown;
    shown["application"] = change.name;
    shown["action"] = change.action;
    shown["objects"] = json_of_objects(change.objects);
  }
  changes_[it->second].varies |= changes_[it->second].objects != change.objects;
  return it->second;
}

size_t Tally::note(const Finding& finding, const std::string& site) {
  const std::string sort = finding.application + (finding.breaks ? "!" : " ") + finding.check;
  std::string message = finding.message;
  if (finding.check == "capacity" || finding.check == "quota")
    std::erase_if(message, [](unsigned char c) { return std::isdigit(c) || c == 'm'; });
  std::string key = sort + without_site_name(" " + finding.object + " " + message, site);
  if (findings_.size() >= kMostEntries && !finding_numbers_.contains(key)) key = sort;
  const auto [it, is_new] = finding_numbers_.try_emplace(key, findings_.size());
  if (is_new) {
    Json& shown = findings_.emplace_back(Entry{.site = site}).shown;
    shown["check"] = finding.check;
    shown["breaks"] = finding.breaks;
    shown["message"] = finding.message;
    if (!finding.application.empty()) shown["application"] = finding.application;
    if (!finding.object.empty()) shown["object"] = finding.object;
  }
  findings_[it->second].varies |= json::str(findings_[it->second].shown, "message") != finding.message;
  return it->second;
}

void Tally::add_site(const std::string& name, Outcome outcome) {
  for (size_t i : outcome.changes) ++changes_[i].sites;
  for (size_t i : outcome.findings) ++findings_[i].sites;
  sites_[std::move(outcome)].push_back(name);
}

Json Tally::report(const std::string& revision) const {
  Json out;
  out["revision"] = revision;
  out["changes"] = out["findings"] = out["groups"] = Json::array();
  for (const auto& [key, entries] : {std::pair{"changes", &changes_}, {"findings", &findings_}})
    for (const Entry& entry : *entries) {
      Json& one = out[key].emplace_back(entry.shown);
      one["sites"] = entry.sites;
      if (entry.varies) one["shownFor"] = entry.site;
    }
  size_t all = 0, changed = 0, broken = 0;
  for (const auto& [outcome, names] : sites_) {
    const bool breaks =
        std::ranges::any_of(outcome.findings, [&](size_t i) { return json::boolean(findings_[i].shown, "breaks"); });
    all += names.size();
    changed += outcome.changes.empty() ? 0 : names.size();
    broken += breaks ? names.size() : 0;
    if (outcome.changes.empty() && outcome.findings.empty()) continue;
    Json& group = out["groups"].emplace_back();
    group["sites"] = names;
    group["breaks"] = breaks;
    group["changes"] = outcome.changes;
    group["findings"] = outcome.findings;
  }
  out["sites"] = all;
  out["changed"] = changed;
  out["broken"] = broken;
  return out;
}

}  // namespace skerry::fleet
