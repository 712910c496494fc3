// The section "Machine": the process, its configuration, resources, certificates and last upgrade.
#include <algorithm>
#include <chrono>

#include "kube/api/pod.h"
#include "kube/api/table.h"
#include "kube/health/cluster.h"
#include "ops/status/checks.h"
#include "ops/status/wording.h"

namespace skerry::status {
namespace {

constexpr uint64_t kMiB = 1 << 20, kGiB = 1 << 30;
// Twice the default eviction thresholds, so that there is time to act.
constexpr uint64_t kLowDiskBytes = 4 * kGiB, kLowInodes = 200'000, kLowMemoryBytes = 200 * kMiB;
// The record stays until the next upgrade, which may never come.
constexpr std::chrono::days kFailedUpgradeShown{7};

bool is_low(uint64_t available, uint64_t total, uint64_t limit) { return available < std::min(total / 10, limit); }

std::string size_text(uint64_t bytes) {
  return bytes >= 10 * kGiB ? std::to_string(bytes / kGiB) + " GiB" : std::to_string(bytes / kMiB) + " MiB";
}

Finding stopped_finding(const Facts& facts) {
  Finding finding{"NotRunning", "Skerry is not running", facts.exit_error,
                  facts.exit_error.empty() ? "Start it, and read why it stopped" : "Fix that, then start it",
                  facts.commands.start + "; " + facts.commands.log};
  if (!facts.commands.start.empty()) return finding;
  const std::string subcommand = facts.role == Role::kAgent     ? "agent"
                                 : facts.role == Role::kHub     ? "hub"
                                 : facts.role == Role::kWitness ? "witness"
                                                                : "server";
  finding.advice = facts.exit_error.empty() ? "It has no service. Start it with the same flags as before"
                                            : "Fix that, then start it with your flags";
  finding.command = "skerry " + subcommand + facts.commands.flags;
  return finding;
}

void check_live_process(const Facts& facts, Section& section) {
  const std::string pid = std::to_string(facts.pid);
  if (!facts.server_start_error.empty()) {
    section.summarize("running without its API server");
    section.add(see_log(facts, "ServerCannotStart", "The API server cannot start", facts.server_start_error));
  } else if (facts.process == Process::kStarting) {
    section.summarize("starting (pid " + pid + ")");
    section.add(see_log(facts, "Starting", "Skerry has not finished starting", facts.enrollment));
  } else if (!facts.responds) {
    const bool has_service = !facts.commands.restart.empty();
    section.summarize("not responding (pid " + pid + ")");
    section.add({"NotResponding", "Skerry does not respond", facts.responds.error().message,
                 has_service ? "If this persists, restart it" : "If this persists, kill it and start it again",
                 has_service ? facts.commands.restart : "kill -KILL " + pid});
  } else {
    section.summarize("running (pid " + pid + ")");
  }
}

void check_process(const Facts& facts, Section& section) {
  if (facts.process == Process::kNoAccess) {
    section.summarize("only disk and memory checked");
    section.add({"NeedsRoot",
                 "You cannot read " + facts.data_dir + ", so the process, certificates and cluster were not checked",
                 "", "Run as root", "sudo " + facts.commands.status},
                State::kUnknown);
  } else if (facts.process == Process::kNotInstalled) {
    section.summarize("not installed");
    section.add({"NotInstalled", "There is no Skerry service, and no data in " + facts.data_dir, "",
                 "Pass --data-dir if the data is elsewhere, or start a new cluster",
                 "sudo skerry server" + facts.commands.flags});
  } else if (facts.process == Process::kStopped) {
    section.summarize("not running");
    section.add(stopped_finding(facts));
  } else {
    check_live_process(facts, section);
  }
}

void check_addresses(const Facts& facts, Section& section) {
  for (const std::string& stale : facts.stale_addresses)
    section.add({"AddressGone", "A configured address is gone", stale,
                 "Change or remove the setting, and restart Skerry", facts.commands.restart});
}

void check_disk(const Facts& facts, Section& section) {
  const std::string directory = shell_word(facts.data_dir);
  if (!facts.disk) {
    section.add({"NotChecked", "Cannot read the free disk space", facts.disk.error().message, "Check the disk",
                 "df -h " + directory},
                State::kUnknown);
    return;
  }
  const DiskInfo& disk = *facts.disk;
  const std::string subject = "The disk of " + facts.data_dir + " has only ";
  section.summarize(size_text(disk.available) + " of disk free");
  if (is_low(disk.available, disk.total, kLowDiskBytes))
    section.add({"LowDiskSpace", subject + size_text(disk.available) + " of " + size_text(disk.total) + " free", "",
                 "Free some space. To see what Skerry uses", "du -xh -d 2 " + directory});
  if (is_low(disk.inodes_free, disk.inodes, kLowInodes))
    section.add({"LowInodes", subject + std::to_string(disk.inodes_free) + " free inodes", "",
                 "Delete some files. To count Skerry's", "du -x --inodes -d 2 " + directory});
}

void check_certificate(const Facts& facts, const Certificate& certificate, Section& section) {
  const std::string subject = "Certificate " + certificate.name;
  if (!certificate.expires) {
    section.add({"CertificateUnreadable", subject + " is unreadable", certificate.expires.error().message,
                 "List the certificates", "skerry certificate check" + facts.commands.flags});
    return;
  }
  const auto left = *certificate.expires - facts.now;
  if (left >= certificate.warn_before) return;
  const std::string when =
      left.count() > 0 ? " expires in " + api::human_duration(left) : " expired " + api::human_duration(-left) + " ago";
  if (certificate.is_ca)
    section.add({"CertificateExpiring", subject + when, "",
                 "If the clock is right, replace the CAs with this command and restart Skerry",
                 "skerry certificate rotate-ca" + facts.commands.flags});
  else if (facts.role == Role::kAgent && !facts.server_probe)
    section.add({"CertificateExpiring", subject + when, "", "It is renewed when the uplink returns. To confirm that",
                 "skerry certificate check" + facts.commands.flags});
  else
    section.add({"CertificateExpiring", subject + when, "", "If the clock is right, run this and restart Skerry",
                 "skerry certificate rotate" + facts.commands.flags});
}

void check_upgrade(const Facts& facts, Section& section) {
  const auto& upgrade = facts.failed_upgrade;
  if (!upgrade || upgrade->time < facts.now - kFailedUpgradeShown) return;
  section.add({"UpgradeFailed", "The upgrade to " + upgrade->version + " failed", upgrade->message,
               "Fix the cause and try again",
               "skerry upgrade " + shell_word(upgrade->version) + facts.commands.flags + facts.commands.upgrade_flags});
}

void check_clock(const Facts& facts, Section& section) {
  if (facts.now >= facts.build_time - std::chrono::days(1)) return;
  section.add({"ClockBehind", "The clock shows " + format_rfc3339(facts.now) + ", before this Skerry was built", "",
               "Registry certificates are rejected until you set it", "timedatectl set-ntp true"});
}

// Many hosts work well without an optional feature, such as eBPF, so this finding leaves the section OK.
void note_host_features(const Facts& facts, const Json& node, Section& section) {
  const std::string message = health::missing_host_features(node);
  if (message.empty()) return;
  section.summarize("lacks features");
  section.add({"HostDegraded", "Note: this host lacks optional features", message, "See the effects and fixes",
               "skerry check-config" + facts.commands.flags},
              State::kOk);
}

void check_own_node(const Facts& facts, Section& section) {
  if (!facts.has_node) return;
  if (facts.nodes && (facts.role == Role::kAgent || facts.api_ready)) {
    for (const Json& node : *facts.nodes) {
      if (object_name(node) != facts.name) continue;
      check_node_conditions(facts, node, section);
      note_host_features(facts, node, section);
    }
  } else if (!facts.data_path_fault.empty()) {  // with the server, the condition Ready has this message
    section.add({"PodNetworkFault", "The data path test fails", facts.data_path_fault, "See the fix",
                 "skerry check-config" + facts.commands.flags});
  }
}

}  // namespace

Section assess_machine(const Facts& facts) {
  Section section;
  for (const std::string& error : facts.config_errors)
    section.add({"InvalidConfig", "Skerry cannot start with this configuration", error, "Correct it, and check again",
                 facts.commands.status});
  check_addresses(facts, section);
  check_process(facts, section);
  if (facts.process == Process::kNotInstalled) return section;
  check_disk(facts, section);
  if (is_low(facts.available_memory_bytes, facts.memory_bytes, kLowMemoryBytes))
    section.add({"LowMemory", "Only " + size_text(facts.available_memory_bytes) + " of memory is available", "",
                 "Find what uses it", "ps -eo rss,pid,comm | sort -rn | head"});
  check_clock(facts, section);
  for (const Certificate& certificate : facts.certificates) check_certificate(facts, certificate, section);
  check_upgrade(facts, section);
  check_own_node(facts, section);
  return section;
}

}  // namespace skerry::status
