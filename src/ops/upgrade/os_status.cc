#include "ops/upgrade/os_status.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "ops/upgrade/release.h"

namespace skerry::upgrade {
namespace {

constexpr size_t kLongestOsVersion = 32;
constexpr const char* kUnverifiedSuffix = " unverified";

// Its parts, each with a first character that ranks its kind: '~', the end, '-', '.', letters, and a number.
std::vector<std::string> sortable_parts(std::string_view version) {
  const auto take_while = [&](int (*belongs)(int)) {
    std::string run;
    for (; !version.empty() && belongs(static_cast<unsigned char>(version[0])) != 0; version.remove_prefix(1))
      run += version[0];
    return run;
  };
  std::vector<std::string> parts;
  for (version = version.substr(0, kLongestOsVersion); !version.empty();) {
    if (const std::string number = take_while(::isdigit); !number.empty()) {
      parts.push_back("5" + std::string(kLongestOsVersion - number.size(), '0') + number);
    } else if (const std::string word = take_while(::isalpha); !word.empty()) {
      parts.push_back("4" + word);
    } else {
      if (version[0] == '~') parts.emplace_back("0");
      if (version[0] == '-') parts.emplace_back("2");
      if (version[0] == '.') parts.emplace_back("3");
      version.remove_prefix(1);
    }
  }
  parts.emplace_back("1");
  return parts;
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
  return sortable_parts(version) > sortable_parts(other);
}

}  // namespace skerry::upgrade
