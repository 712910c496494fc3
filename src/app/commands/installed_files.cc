#include "app/commands/installed_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "app/config/service_files.h"
#include "kube/auth/certificates.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::app {
namespace {

constexpr size_t kSumLength = 64, kLargestRecord = 1 << 20;
// Of the text in write_config() of install.sh. If that text changes, accept both sums.
constexpr std::string_view kInitialConfigSum = "4315f25f1047bbe594ddc3ee83fa4bbc6f4d7164a42e49b29fd7e9572da4a0af";

bool has_install_mark(std::string_view content) { return content.find(kInstallMark) != std::string_view::npos; }

// The lines that auth::make_kubeconfig() and kubeconfig_of_servers() write before the user's credentials.
bool is_generated_kubeconfig_line(std::string_view line) {
  static constexpr auto kBeginnings = std::to_array<std::string_view>(
      {"- cluster:", "    certificate-authority-data: ", "    server: ", "  name: default", "  name: \"",
       "    extensions:", "    - name: ", "      extension:", "        servers:", "        - https://",
       "contexts:", "- context:", "    cluster: ", "    user: default"});
  return std::ranges::any_of(kBeginnings, [&](std::string_view beginning) { return line.starts_with(beginning); });
}

}  // namespace

InstalledFiles::InstalledFiles(std::string record) : record_(std::move(record)) {
  const Result<std::string> read = os::read_file(record_, kLargestRecord);
  is_unreadable_ = !read && read.error().is(Reason::kInternalError);
  const std::string text = read.value_or("");
  for (const std::string_view line : split(text, '\n'))
    if (line.size() > kSumLength + 2) sums_[std::string(line.substr(kSumLength + 2))] = line.substr(0, kSumLength);
}

InstalledFiles::Author InstalledFiles::author_of(const std::string& path, std::string_view content) const {
  if (is_unreadable_ && has_install_mark(content)) return Author::kEditedByUser;
  const auto entry = sums_.find(path);
  if (entry == sums_.end()) return has_install_mark(content) ? Author::kSkerry : Author::kUser;
  return entry->second == auth::sha256_hex(content) ? Author::kSkerry : Author::kEditedByUser;
}

Status InstalledFiles::forget_removed() {
  if (is_unreadable_)
    return internal_error(record_ + " cannot be read, so the files that it lists were taken for edited");
  if (std::erase_if(sums_, [](const auto& entry) { return !os::exists(entry.first); }) == 0) return {};
  if (sums_.empty()) return os::remove_file(record_);
  std::string text;
  for (const auto& [path, sum] : sums_) text.append(sum).append("  ").append(path).append("\n");
  return os::write_file_atomic(record_, text, 0600);
}

InstalledFiles::Author author_of_config(std::string_view content) {
  using enum InstalledFiles::Author;
  if (auth::sha256_hex(content) == kInitialConfigSum) return kSkerry;
  return has_install_mark(content) ? kEditedByUser : kUser;
}

InstalledFiles::Author author_of_kubeconfig(std::string_view content) {
  using enum InstalledFiles::Author;
  constexpr std::string_view kHead = "apiVersion: v1\nkind: Config\nclusters:\n";
  constexpr std::string_view kUserHead =
      "\ncurrent-context: default\npreferences: {}\nusers:\n- name: default\n  user:\n    client-certificate-data: ";
  const size_t user = content.find(kUserHead);
  if (!content.starts_with(kHead) || user == std::string_view::npos || user < kHead.size()) return kEditedByUser;
  const auto clusters = split(content.substr(kHead.size(), user - kHead.size()), '\n');
  const auto credentials = split(trim(content.substr(user + kUserHead.size())), '\n');
  const auto server = std::ranges::find_if(clusters, [](auto line) { return line.starts_with("    server: "); });
  const bool is_local = server != clusters.end() && (server->starts_with("    server: https://127.0.0.1:") ||
                                                     server->starts_with("    server: https://["));
  const bool generated =
      is_local && credentials.size() == 2 && std::ranges::all_of(clusters, is_generated_kubeconfig_line);
  return generated ? kSkerry : kEditedByUser;
}

}  // namespace skerry::app
