#include "delivery/fleet/plan/report.h"

#include <algorithm>
#include <map>
#include <set>

#include "lib/base/strings.h"

namespace skerry::fleet {
namespace {

constexpr size_t kNamedSites = 5, kMarkdownSectionBytes = 20000;  // GitHub takes 65,536 in all

std::string report_line(std::string text) {
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) c = ' ';
    if (c == '`') c = '\'';
  }
  return text + "\n";
}

std::string count_of_sites(int64_t count) { return std::to_string(count) + (count == 1 ? " site" : " sites"); }

// For each of the report's `list`, where it is so: "12 sites: a, b, ...".
std::vector<std::string> whereabouts(const Json& report, std::string_view list) {
  const Json& entries = json::list_of(report, list);
  std::vector<std::set<std::string>> names(entries.size());
  for (const Json& group : json::list_of(report, "groups")) {
    std::vector<std::string> sites = json::strings(json::find(group, "sites"));
    std::sort(sites.begin(), sites.end());
    sites.resize(std::min(sites.size(), kNamedSites));
    for (const Json& number : json::list_of(group, list))
      if (number.is_number_integer() && number.get<size_t>() < names.size())
        names[number.get<size_t>()].insert(sites.begin(), sites.end());
  }
  std::vector<std::string> out;
  for (size_t i = 0; i < entries.size(); ++i) {
    std::vector<std::string> first(names[i].begin(), names[i].end());
    first.resize(std::min(first.size(), kNamedSites));
    const int64_t all = json::integer(entries[i], "sites");
    if (all > std::ssize(first)) first.push_back("...");
    const std::string example = json::str(entries[i], "shownFor");
    out.push_back(count_of_sites(all) + ": " + join(first, ", ") +
                  (example.empty() ? "" : " (they differ; shown for " + example + ")"));
  }
  return out;
}

std::string findings_text(const Json& report, bool breaks) {
  const auto where = whereabouts(report, "findings");
  std::string text;
  for (size_t i = 0; i < where.size(); ++i) {
    const Json& finding = report["findings"][i];
    if (json::boolean(finding, "breaks") != breaks) continue;
    std::string what = "    ";
    for (const char* key : {"application", "object"})
      if (finding.contains(key)) what += json::str(finding, key) + ": ";
    const std::string place = json::integer(finding, "sites") > 0 ? ", at " + where[i] : "";
    text += report_line("  " + json::str(finding, "check") + place) + report_line(what + json::str(finding, "message"));
  }
  return text;
}

std::string mark_of_action(const Json& change) {
  const std::string action = json::str(change, "action");
  return action == "add" ? "+ " : action == "remove" ? "- " : action == "keep" ? "= " : "~ ";
}

std::string changes_text(const Json& report) {
  const auto where = whereabouts(report, "changes");
  std::map<std::string, std::string> by_application;
  for (size_t i = 0; i < where.size(); ++i) {
    const Json& change = report["changes"][i];
    std::string& text = by_application[json::str(change, "application")];
    text += report_line("  " + mark_of_action(change) + json::str(change, "application") + ", at " + where[i]);
    for (const Json& object : json::list_of(change, "objects")) {
      text += report_line("    " + mark_of_action(object) + json::str(object, "object") +
                          (json::str(object, "action") == "keep" ? " is left behind" : ""));
      for (const Json& field : json::list_of(object, "fields"))
        text += report_line("        " + json::str(field, "path") + ": " + json::str(field, "from", "(none)") + " -> " +
                            json::str(field, "to", "(none)"));
    }
  }
  std::string all;
  for (const auto& [application, text] : by_application) all += text;
  return all;
}

std::string plan_summary(const Json& report) {
  const int64_t broken = json::integer(report, "broken");
  return std::to_string(json::integer(report, "changed")) + " of " + count_of_sites(json::integer(report, "sites")) +
         " would change, " + (broken == 0 ? "none" : std::to_string(broken)) + " would break";
}

std::vector<std::pair<std::string, std::string>> plan_sections(const Json& report) {
  std::vector<std::pair<std::string, std::string>> sections{{"Would break", findings_text(report, true)},
                                                            {"Warnings", findings_text(report, false)},
                                                            {"Changes", changes_text(report)}};
  std::erase_if(sections, [](const auto& section) { return section.second.empty(); });
  return sections;
}

}  // namespace

std::string plan_as_text(const Json& report) {
  std::string text = report_line(json::str(report, "revision") + ": " + plan_summary(report) + ".");
  for (const auto& [title, body] : plan_sections(report)) text += "\n" + title + ":\n" + body;
  return text;
}

std::string plan_as_markdown(const Json& report) {
  std::string text = "<!-- skerry hub plan -->\n### " + plan_summary(report) + "\n\n`";
  text.append(trim(report_line(json::str(report, "revision")))).append("`\n");
  for (auto& [title, body] : plan_sections(report)) {
    if (body.size() > kMarkdownSectionBytes)
      body =
          body.substr(0, body.rfind('\n', kMarkdownSectionBytes) + 1) + "  ... run skerry hub plan to see the rest\n";
    text += std::string(body.size() < 3000 ? "\n<details open>" : "\n<details>") + "<summary>" + title +
            "</summary>\n\n```text\n" + body + "```\n\n</details>\n";
  }
  return text;
}

}  // namespace skerry::fleet
