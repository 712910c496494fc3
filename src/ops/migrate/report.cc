#include "ops/migrate/report.h"

#include <algorithm>
#include <array>
#include <map>

#include "lib/base/terminal_text.h"

namespace skerry::migrate {
namespace {

constexpr const char* kExperimentalNotice = "This command is experimental and has not been tested with a real k3s.";

struct ReportSection {
  Verdict verdict;
  const char* name;
  const char* heading;
};
// Blockers come last, where a terminal still shows them.
constexpr std::array<ReportSection, 5> kReportSections{{{Verdict::kWorks, "works", "Will work"},
                                                        {Verdict::kReplaced, "replaced", "Replaced by a built-in part"},
                                                        {Verdict::kDiffers, "differs", "Will work differently"},
                                                        {Verdict::kNotChecked, "notChecked", "Not checked"},
                                                        {Verdict::kBlocker, "blocker", "Will not work"}}};

std::string single_line(std::string text) {
  std::ranges::replace(text, '\n', ' ');
  return escape_for_terminal(text) + "\n";
}

std::string section_text(const Findings& findings, const ReportSection& section) {
  std::map<std::string, std::string> subjects_by_message;
  for (const Finding& finding : findings)
    if (finding.verdict == section.verdict)
      subjects_by_message[finding.message] += "    " + single_line(finding.subject);
  if (subjects_by_message.empty()) return "";
  std::string text = std::string("\n") + section.heading + ":\n";
  for (const auto& [message, subjects] : subjects_by_message)
    text.append("  ").append(single_line(message)).append(subjects);
  return text;
}

}  // namespace

Findings refusals_among(const Findings& findings, bool is_forced) {
  Findings refusals;
  for (const Finding& finding : findings) {
    const std::string& reason = finding.reason;
    const bool is_blocker = finding.verdict == Verdict::kBlocker;
    // Each host checks itself. registries.yaml is copied, and an aggregated API has no objects in the datastore.
    const bool is_irrelevant = reason == "OtherHost" || finding.subject.ends_with("/registries.yaml") ||
                               finding.subject.starts_with("apiservices.apiregistration.k8s.io ");
    if (!is_blocker && (finding.verdict != Verdict::kNotChecked || is_irrelevant)) continue;
    const bool is_about_host =
        reason == "Layout" || reason == "Settings" || reason == "NodeName" || reason == "DiskSpace";
    if (!is_forced || reason == "Unreadable" || (is_blocker && is_about_host)) refusals.push_back(finding);
  }
  return refusals;
}

size_t count(const Findings& findings, Verdict verdict) {
  return static_cast<size_t>(std::ranges::count(findings, verdict, &Finding::verdict));
}

std::string to_text(const Findings& findings) {
  std::string text = single_line(kExperimentalNotice);
  for (const ReportSection& section : kReportSections) text += section_text(findings, section);
  return text + "\nBlockers: " + std::to_string(count(findings, Verdict::kBlocker)) +
         ". Not checked: " + std::to_string(count(findings, Verdict::kNotChecked)) + ". Nothing was changed.\n";
}

Json to_json(const Findings& findings) {
  Json report = json::object_of("notice", kExperimentalNotice, "findings", Json::array());
  for (const ReportSection& section : kReportSections) {
    report["counts"][section.name] = count(findings, section.verdict);
    for (const Finding& finding : findings)
      if (finding.verdict == section.verdict)
        report["findings"].push_back(json::object_of("verdict", section.name, "reason", finding.reason, "subject",
                                                     finding.subject, "message", finding.message));
  }
  return report;
}

}  // namespace skerry::migrate
