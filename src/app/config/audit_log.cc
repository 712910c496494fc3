#include "app/config/audit_log.h"

#include "app/config/webhook_endpoint.h"
#include "lib/os/files.h"
#include "lib/os/log_file.h"

namespace skerry::app {
namespace {

constexpr std::string_view kPolicyFile = "audit-policy-file", kLogPath = "audit-log-path",
                           kWebhook = "audit-webhook-config-file";

Error bad(std::string_view setting, const std::string& what) {
  return {Reason::kBadRequest, std::string(setting) + ": " + what};
}

Result<audit::Policy> read_policy(const Options& options) {
  const std::string file = options.text(kPolicyFile);
  auto text = os::read_file(file, 1 << 20);
  if (!text) return bad(kPolicyFile, text.error().message);
  auto policy = audit::Policy::parse(*text);
  if (!policy) return bad(kPolicyFile, file + ": " + policy.error().message);
  return policy;
}

Result<audit::WebhookOptions> read_webhook(const Options& options, const Clock& clock) {
  auto webhook = read_webhook_endpoint(options.text(kWebhook), clock);
  if (!webhook) return bad(kWebhook, webhook.error().message);
  return webhook;
}

std::unique_ptr<audit::Outlet> webhook_outlet(const audit::WebhookOptions& webhook) {
  return std::make_unique<audit::Outlet>(audit::OutletOptions{.name = "webhook", .gather = std::chrono::seconds(10)},
                                         audit::webhook_sink(webhook));
}

Result<std::unique_ptr<audit::Outlet>> log_outlet(const Options& options, const Clock& clock) {
  audit::LogFileOptions file;
  file.path = options.text(kLogPath);
  file.max_bytes = options.number("audit-log-maxsize") << 20;
  file.max_backups = options.count("audit-log-maxbackup");
  file.max_age = std::chrono::days(options.number("audit-log-maxage"));
  auto opened = audit::LogFile::open(file, clock);
  if (!opened) return bad(kLogPath, opened.error().message);
  return std::make_unique<audit::Outlet>(audit::OutletOptions{.name = "log"},
                                         [log = std::shared_ptr<audit::LogFile>(std::move(*opened))](
                                             std::span<const Bytes> events) { return log->write(events); });
}

}  // namespace

Status check_audit_log(const Options& options) {
  const std::string log = options.text(kLogPath), webhook = options.text(kWebhook);
  if (options.text(kPolicyFile).empty()) {
    if (log.empty() && webhook.empty()) return {};
    return bad(log.empty() ? kWebhook : kLogPath, "it needs audit-policy-file, which selects the requests to log");
  }
  if (log.empty() && webhook.empty())
    return bad(kPolicyFile, "it needs audit-log-path or audit-webhook-config-file as a destination");
  if (!log.empty() && log != "-" && log[0] != '/') return bad(kLogPath, "\"" + log + "\" is not an absolute path");
  constexpr int64_t kMostMib = 1 << 20, kMostDays = 36500;
  if (options.number("audit-log-maxsize") > kMostMib)
    return bad("audit-log-maxsize", "the value is too large. Give the size in MiB");
  if (options.number("audit-log-maxage") > kMostDays)
    return bad("audit-log-maxage", "it must not exceed 100 years. Give the age in days");
  (void)TRY(read_policy(options));
  if (!webhook.empty()) (void)TRY(read_webhook(options, SystemClock()));
  return {};
}

Result<std::unique_ptr<audit::Auditor>> open_audit_log(const Options& options, const Clock& clock) {
  if (options.text(kPolicyFile).empty()) return std::unique_ptr<audit::Auditor>();
  audit::Policy policy = TRY(read_policy(options));
  std::vector<std::unique_ptr<audit::Outlet>> outlets;
  if (!options.text(kLogPath).empty()) outlets.push_back(TRY(log_outlet(options, clock)));
  if (!options.text(kWebhook).empty()) outlets.push_back(webhook_outlet(TRY(read_webhook(options, clock))));
  return std::make_unique<audit::Auditor>(std::move(policy), std::move(outlets), clock);
}

}  // namespace skerry::app
