#include "app/commands/hub_sites.h"

#include <algorithm>

#include "kube/api/selector.h"
#include "kube/api/table.h"
#include "kubectl/output/tab_writer.h"
#include "lib/base/strings.h"
#include "lib/base/terminal_text.h"

namespace skerry::app {
namespace {

using SiteRows = std::vector<std::vector<std::string>>;

std::string align_site_rows(const SiteRows& rows) {
  output::TabWriter out = output::TabWriter::for_tables();
  for (const auto& cells : rows) out.write(escape_for_terminal(join(cells, "\t")) + "\n");
  return out.flush();
}

// "5m ago", "in 20d", or "never" if there is no time.
std::string relative_time(const std::string& timestamp, WallTime now) {
  const auto time = parse_rfc3339(timestamp);
  if (!time) return "never";
  const seconds age = std::chrono::floor<seconds>(now) - std::chrono::floor<seconds>(*time);
  const std::string length = api::human_duration(std::min<seconds>(std::chrono::abs(age), std::chrono::years(200)));
  return age.count() < 0 ? "in " + length : length + " ago";
}

std::string site_share(const Json& status, const char* of, const char* part) {
  return std::to_string(json::integer(status, {of, part})) + "/" + std::to_string(json::integer(status, {of, "total"}));
}

// Whether the hub knows only what the site reported before it was last heard.
bool has_stale_report(const Json& status) {
  const std::string state = json::str(status, "state");
  return status.contains("seen") && (state == "Offline" || state == "Unknown" || state == "Revoked");
}

std::string site_message(const Json& status, WallTime now) {
  const std::string message = json::str(status, "message"), seen = json::str(status, "seen");
  if (!has_stale_report(status)) return message;
  const size_t known = message.find("last known state");
  return "last heard " + seen + " (" + relative_time(seen, now) + ")" +
         (message.empty() ? "" : "; " + message.substr(known == std::string::npos ? 0 : known));
}

// "0.1.0", or "0.1.0(2),0.2.0(1)" during an upgrade. An older site reports only its server's version.
std::string site_versions(const Json& status) {
  const Json& versions = json::object_or_empty(json::find(status, "versions"));
  if (versions.empty()) return json::str(status, "version", "-");
  std::vector<std::string> parts;
  for (const auto& entry : versions.items())
    parts.push_back(entry.key() + (versions.size() > 1 ? "(" + json::dump(entry.value()) + ")" : ""));
  return join(parts, ",");
}

std::string backup_age(const Json& backup, WallTime now) {
  return relative_time(json::str(backup, "lastSuccessTime"), now) + (json::boolean(backup, "stale") ? " (stale)" : "");
}

std::string worst_backup_age(const Json& status, WallTime now) {
  const Json& backups = json::list_of(status, "backups");
  const auto worst = std::min_element(backups.begin(), backups.end(), [](const Json& a, const Json& b) {
    return std::pair(!json::boolean(a, "stale"), json::str(a, "lastSuccessTime")) <
           std::pair(!json::boolean(b, "stale"), json::str(b, "lastSuccessTime"));
  });
  return worst == backups.end() ? "-" : backup_age(*worst, now);
}

std::string format_site_causes(const Json& status) {
  std::string text;
  for (const Json& cause : json::list_of(status, "causes")) {
    text += "  " + json::str(cause, "severity") + ": " + json::str(cause, "message") + "\n";
    for (const std::string& line : json::strings(json::find(cause, "log"))) text += "    | " + line + "\n";
  }
  if (const int64_t more = json::integer(status, "moreCauses"); more > 0)
    text += "  and " + std::to_string(more) + " more\n";
  return text.empty() ? "" : "\nCauses, worst first:\n" + escape_for_terminal(text);
}

// Nothing if there is only the header.
std::string site_detail_table(const SiteRows& rows) { return rows.size() > 1 ? "\n" + align_site_rows(rows) : ""; }

}  // namespace

std::string format_site_table(const std::vector<Json>& sites, bool wide, WallTime now) {
  SiteRows rows{{"NAME", "STATE", "REVISION", "APPS", "PODS"}};
  if (wide) rows[0].insert(rows[0].end(), {"VERSIONS", "BACKUP", "REPORTED"});
  rows[0].insert(rows[0].end(), {"LABELS", "MESSAGE"});
  for (const Json& site : sites) {
    const Json& status = json::find(site, "status");
    std::vector<std::string> row{json::str(site, {"metadata", "name"}), json::str(status, "state", "Pending"),
                                 json::str(status, "revision"), site_share(status, "applications", "healthy"),
                                 site_share(status, "pods", "ready")};
    if (wide)
      row.insert(row.end(), {site_versions(status), worst_backup_age(status, now),
                             relative_time(json::str(status, "reported", json::str(status, "seen")), now)});
    row.push_back(api::LabelSelector::from_map(json::find(site, {"metadata", "labels"})).to_string());
    row.push_back(site_message(status, now));
    rows.push_back(std::move(row));
  }
  return align_site_rows(rows);
}

std::string format_site_details(const Json& site, WallTime now) {
  const Json& status = json::find(site, "status");
  SiteRows nodes{{"NODE", "READY", "VERSION"}}, backups{{"BACKUP", "LAST SUCCESS", "MESSAGE"}},
      certificates{{"CERTIFICATE", "EXPIRES"}};
  for (const Json& node : json::list_of(status, "nodes")) {
    const char* ready = json::boolean(node, "ready") ? "yes" : "no";
    nodes.push_back(
        {json::str(node, "name"), json::boolean(node, "asleep") ? "asleep" : ready, json::str(node, "version")});
  }
  for (const Json& backup : json::list_of(status, "backups"))
    backups.push_back({json::str(backup, "namespace") + "/" + json::str(backup, "name"), backup_age(backup, now),
                       json::str(backup, "message")});
  for (const Json& certificate : json::list_of(status, "certificates"))
    certificates.push_back({json::str(certificate, "name"), relative_time(json::str(certificate, "notAfter"), now)});

  std::string text = format_site_causes(status) + site_detail_table(nodes) + site_detail_table(backups) +
                     site_detail_table(certificates);
  if (text.empty() || !has_stale_report(status)) return text;
  return "\nThe site was last heard " + relative_time(json::str(status, "seen"), now) +
         ". What follows may have changed since.\n" + text;
}

}  // namespace skerry::app
