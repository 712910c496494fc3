#include "ops/upgrade/os_status.h"

#include <algorithm>
#include <cctype>

#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

constexpr size_t kLongestOsVersion = 32;
constexpr const char* kUnverifiedSuffix = " unverified";

std::string with_padded_numbers(std::string_view version) {
  std::string padded;
  for (version = version.substr(0, kLongestOsVersion); !version.empty();) {
    const size_t digits = std::min(version.find_first_not_of("0123456789"), version.size());
    if (digits > 0) padded.append(kLongestOsVersion - digits, '0');
    const size_t length = std::max<size_t>(digits, 1);
    padded += version.substr(0, length);
    version.remove_prefix(length);
  }
  return padded;
}

}  // namespace

OsStatus os_status_in(const Json& node) {
  const std::string text = json::str(node, {"metadata", "annotations", kOsVersionAnnotation});
  const std::string version = text.substr(0, text.find(' '));
  return {is_os_version(version) ? version : "", text.ends_with(kUnverifiedSuffix),
          report_in(node, kOsReportAnnotation)};
}

Json patch_for(const OsStatus& status) {
  Report report = status.report;
  // A command's output need not be UTF-8.
  std::ranges::replace_if(
      report.message, [](unsigned char c) { return c < ' ' || c > '~'; }, ' ');
  Json patch = patch_for(report, kOsReportAnnotation);
  patch["metadata"]["annotations"][kOsVersionAnnotation] =
      status.version + (status.is_unverified ? kUnverifiedSuffix : "");
  return patch;
}

bool is_os_version(std::string_view text) {
  return is_plain_name(text, kLongestOsVersion) && std::isalnum(static_cast<unsigned char>(text[0])) != 0;
}

bool is_later_os_version(std::string_view version, std::string_view other) {
  return with_padded_numbers(version) > with_padded_numbers(other);
}

}  // namespace skerry::upgrade
