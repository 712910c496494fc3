#include "control/admission/pod_security_policy.h"

#include <array>

#include "lib/base/strings.h"

namespace skerry::admission {
namespace {

constexpr std::array<std::string_view, 3> kLevels = {"privileged", "baseline", "restricted"};
constexpr std::string_view kLevelRule = "must be one of privileged, baseline, restricted",
                           kVersionRule = "must be \"latest\" or \"v1.x\"";

std::optional<SecurityLevel> parse_level(std::string_view text) {
  for (size_t i = 0; i < kLevels.size(); ++i)
    if (text == kLevels[i]) return static_cast<SecurityLevel>(i);
  return std::nullopt;
}

std::optional<int> parse_version(std::string_view text) {
  if (text == "latest") return SecurityStandard::kLatest;
  if (!text.starts_with("v1.")) return std::nullopt;
  text.remove_prefix(3);
  if (text.empty() || text.size() > 6 || (text[0] == '0' && text.size() > 1)) return std::nullopt;
  for (char c : text)
    if (c < '0' || c > '9') return std::nullopt;
  return static_cast<int>(*parse_int(text));
}

// The labels of one mode, read into `standard`.
struct ModeLabels {
  bool level_given = false, level_valid = false, version_given = false;

  ModeLabels(const api::Labels& labels, const std::string& mode, SecurityLevel if_wrong, SecurityStandard& standard,
             api::FieldErrors& errors) {
    const std::string key = "pod-security.kubernetes.io/" + mode;
    if (const std::string* text = api::find_label(labels, key)) {
      level_given = true;
      auto level = parse_level(*text);
      level_valid = level.has_value();
      standard.level = level.value_or(if_wrong);
      if (!level) errors.invalid(api::keyed("metadata.labels", key), *text, kLevelRule);
    }
    if (const std::string* text = api::find_label(labels, key + "-version")) {
      version_given = true;
      auto version = parse_version(*text);
      standard.minor = version.value_or(SecurityStandard::kLatest);
      if (!version) errors.invalid(api::keyed("metadata.labels", key + "-version"), *text, kVersionRule);
    }
  }
};

}  // namespace

std::string SecurityStandard::to_string() const {
  return std::string(kLevels[static_cast<size_t>(level)]) + ":" +
         (minor == kLatest ? "latest" : "v1." + std::to_string(minor));
}

bool SecurityPolicy::is_fully_privileged() const {
  return enforce.level == SecurityLevel::kPrivileged && audit.level == SecurityLevel::kPrivileged &&
         warn.level == SecurityLevel::kPrivileged;
}

SecurityPolicy policy_of(const api::Labels& labels, const SecurityPolicy& defaults, api::FieldErrors& errors) {
  SecurityPolicy policy = defaults;
  const ModeLabels enforce(labels, "enforce", SecurityLevel::kRestricted, policy.enforce, errors);
  const ModeLabels audit(labels, "audit", SecurityLevel::kPrivileged, policy.audit, errors);
  const ModeLabels warn(labels, "warn", SecurityLevel::kPrivileged, policy.warn, errors);
  // Whoever enforces is warned at the Deployment already, not only by the pods that never come.
  if (!warn.level_given && enforce.level_valid && policy.enforce.level > policy.warn.level) {
    policy.warn.level = policy.enforce.level;
    if (!warn.version_given) policy.warn.minor = policy.enforce.minor;
  }
  return policy;
}

Result<PodSecurityOptions> PodSecurityOptions::parse(const std::vector<std::string>& standards,
                                                     const std::vector<std::string>& exemptions) {
  PodSecurityOptions options;
  for (const std::string& entry : standards) {
    const size_t equals = entry.find('=');
    const std::string mode = entry.substr(0, equals),
                      value = equals == std::string::npos ? "" : entry.substr(equals + 1);
    const size_t colon = value.find(':');
    auto level = parse_level(value.substr(0, colon));
    auto version = colon == std::string::npos ? SecurityStandard::kLatest : parse_version(value.substr(colon + 1));
    SecurityStandard* standard = mode == "enforce" ? &options.defaults.enforce
                                 : mode == "audit" ? &options.defaults.audit
                                 : mode == "warn"  ? &options.defaults.warn
                                                   : nullptr;
    if (standard == nullptr || !level || !version)
      return Error(Reason::kBadRequest, "\"" + entry +
                                            "\" is not enforce, audit or warn = privileged, baseline or restricted, "
                                            "with :v1.x if not the latest is meant");
    *standard = {*level, *version};
  }
  for (const std::string& entry : exemptions) {
    const size_t equals = entry.find('=');
    const std::string kind = entry.substr(0, equals),
                      name = equals == std::string::npos ? "" : entry.substr(equals + 1);
    std::vector<std::string>* list = kind == "namespace"      ? &options.exempt_namespaces
                                     : kind == "user"         ? &options.exempt_users
                                     : kind == "runtimeclass" ? &options.exempt_runtime_classes
                                                              : nullptr;
    if (list == nullptr || name.empty())
      return Error(Reason::kBadRequest, "\"" + entry + "\" is not namespace=NAME, user=NAME or runtimeclass=NAME");
    list->push_back(name);
  }
  return options;
}

}  // namespace skerry::admission
