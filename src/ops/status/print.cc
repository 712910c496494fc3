#include "ops/status/print.h"

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"

namespace skerry::status {
namespace {

// Widths are measured in bytes, because no UTF-8 character takes more columns than it has bytes.
constexpr size_t kTextWidth = kScreenColumns - 2, kLongestMessage = 210, kColumnWidth = 9;

struct StateNames {
  const char *screen, *json;
};

StateNames names_of(State state) {
  constexpr StateNames kNames[] = {
      {"-", "notApplicable"}, {"OK", "ok"}, {"UNKNOWN", "unknown"}, {"PROBLEM", "problem"}};
  return kNames[static_cast<size_t>(state)];
}

std::array<std::pair<const char*, const Section*>, 4> titled_sections(const Report& report) {
  return {{{"Machine", &report.machine},
           {"Cluster", &report.cluster},
           {"Uplink", &report.uplink},
           {"GitOps", &report.gitops}}};
}

std::string message_of(const Finding& finding) {
  return finding.detail.empty() ? finding.cause : finding.cause + ": " + finding.detail;
}

std::string one_line(std::string text) {
  std::ranges::replace_if(
      text, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  return escape_for_terminal(trim(text));
}

// The start of the UTF-8 character that contains the byte at `position`, which is at least 3.
size_t character_start(std::string_view text, size_t position) {
  for (size_t back = 0; back <= 3; ++back)
    if ((static_cast<unsigned char>(text[position - back]) & 0xc0) != 0x80) return position - back;
  return position;
}

// Keeps both ends, because a message starts with its object and often ends with the root cause.
std::string shorten(const std::string& text, size_t width) {
  if (text.size() <= width) return text;
  const size_t half = (width - 6) / 2;
  return text.substr(0, character_start(text, half)) + "..." + text.substr(character_start(text, text.size() - half));
}

// A command in a message may destroy data, so it is shown with all the text that leads to it, or not at all.
std::string shorten_message(const std::string& text, bool with_command) {
  constexpr size_t kLongestRemedy = 700;
  const size_t command =
      std::min({text.find("`kubectl "), text.find("`skerry backup "), text.find("`skerry hub machines ")});
  if (command == std::string::npos) return shorten(text, kLongestMessage);
  const size_t most = with_command ? kLongestRemedy : std::clamp<size_t>(command, 3, kLongestMessage);
  return text.size() <= most ? text : text.substr(0, character_start(text, most)) + "...";
}

std::string bullet_paragraph(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    size_t end = text.size() <= kTextWidth ? text.size() : text.rfind(' ', kTextWidth);
    if (end == std::string_view::npos) end = character_start(text, kTextWidth);
    out += (out.empty() ? "* " : "  ") + std::string(text.substr(0, end)) + "\n";
    text = trim(text.substr(end));
  }
  return out;
}

std::string finding_text(const Finding& finding, bool with_command) {
  const std::string command = one_line(finding.command);
  const bool shares_line = finding.advice.size() + 2 + command.size() <= kTextWidth;
  return bullet_paragraph(shorten_message(one_line(message_of(finding)), with_command)) + "  " + finding.advice +
         (shares_line ? ": " : ":\n    ") + command + "\n";
}

// `text` ends with a line feed.
size_t screen_lines(std::string_view text) {
  size_t lines = 0;
  for (const std::string_view line : split(text.substr(0, text.size() - 1), '\n'))
    lines += std::max<size_t>(1, (line.size() + kScreenColumns - 1) / kScreenColumns);
  return lines;
}

// Each section's first finding gets space first, then the first of each reason, so that a hundred crashing pods do not
// hide a failing Source. Those that fit are printed in their original order.
std::string findings_text(const Report& report, size_t free_lines) {
  std::vector<const Finding*> findings;
  std::multimap<size_t, size_t> by_priority;
  for (const auto& [title, section] : titled_sections(report)) {
    std::map<std::string, size_t> occurrences;
    for (const Finding& finding : section->findings) {
      const size_t occurrence = ++occurrences[finding.reason];
      by_priority.emplace(&finding == section->findings.data() ? 0 : occurrence, findings.size());
      findings.push_back(&finding);
    }
  }
  std::map<size_t, std::string> shown;
  for (const auto& [priority, index] : by_priority) {
    std::string text = finding_text(*findings[index], false);
    const size_t lines = screen_lines(text), footer_lines = shown.size() + 1 == findings.size() ? 0 : 1;
    if (lines + footer_lines > free_lines) continue;
    free_lines -= lines;
    shown[index] = std::move(text);
  }
  std::string out;
  for (const auto& [index, text] : shown) {
    const std::string whole = finding_text(*findings[index], true);
    const size_t available = free_lines + screen_lines(text), footer_lines = shown.size() < findings.size() ? 1 : 0;
    const std::string& chosen = screen_lines(whole) + footer_lines <= available ? whole : text;
    free_lines = available - screen_lines(chosen);
    out += chosen;
  }
  if (shown.size() < findings.size())
    out += std::to_string(findings.size() - shown.size()) + " more not shown. Add -o json to list them all.\n";
  return out;
}

// Volumes get the lines that the findings have left.
std::string volumes_text(const Report& report, size_t free_lines) {
  if (report.volumes.empty() || free_lines < 2) return "";
  std::string out = "\n";
  --free_lines;
  for (size_t i = 0; i < report.volumes.size(); ++i) {
    const VolumeCopies& volume = report.volumes[i];
    const std::string text =
        bullet_paragraph(shorten_message(one_line("Volume " + volume.claim + ": " + volume.message), true));
    const size_t left = report.volumes.size() - i;
    if (screen_lines(text) + (left > 1 ? 1 : 0) > free_lines)
      return out + std::to_string(left) + " more volumes not shown. Add -o json to list them all.\n";
    free_lines -= screen_lines(text);
    out += text;
  }
  return out;
}

std::string column(std::string text) {
  text.resize(kColumnWidth, ' ');
  return text;
}

}  // namespace

std::string to_screen(const Report& report) {
  const auto line = [](const std::string& text) { return shorten(one_line(text), kScreenColumns) + "\n"; };
  std::string out =
      line("Skerry " + report.version + " on " + report.name + (report.role.empty() ? "" : " (" + report.role + ")"));
  for (const auto& [title, section] : titled_sections(report))
    out += line(column(title) + column(names_of(section->state).screen) + section->summary);
  if (!report.other_services.empty())
    out += line("Also installed (use --service): " + join(report.other_services, ", "));
  const std::string findings = findings_text(report, kScreenLines - screen_lines(out) - 1);
  if (!findings.empty()) out += "\n" + findings;
  return out + volumes_text(report, kScreenLines - std::min(kScreenLines, screen_lines(out)));
}

Json to_json(const Report& report) {
  Json out;
  out["healthy"] = report.healthy();
  out["name"] = report.name;
  out["role"] = report.role;
  out["version"] = report.version;
  out["otherServices"] = report.other_services;
  for (const auto& [title, section] : titled_sections(report)) {
    Json& entry = out[to_lower(title)];
    entry["state"] = names_of(section->state).json;
    entry["summary"] = section->summary;
    entry["findings"] = Json::array();
    for (const Finding& finding : section->findings) {
      Json& item = entry["findings"].emplace_back();
      item["reason"] = finding.reason;
      item["message"] = message_of(finding);
      item["advice"] = finding.advice;
      item["command"] = finding.command;
    }
  }
  for (const VolumeCopies& volume : report.volumes)
    out["volumes"].push_back({{"claim", volume.claim}, {"state", volume.state}, {"message", volume.message}});
  return out;
}

}  // namespace skerry::status
