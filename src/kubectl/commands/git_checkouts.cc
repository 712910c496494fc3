#include "kubectl/commands/git_checkouts.h"

#include <unistd.h>

#include <cstdlib>
#include <vector>

#include "kubectl/commands/session.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/process.h"
#include "lib/os/tools.h"

namespace skerry::kubectl {
namespace {

constexpr std::chrono::minutes kGitTimeout{5};

Status run_git(const std::string& directory, const std::vector<std::string>& args) {
  os::SpawnOptions options{.program = os::path_of_tool("git"), .argv = {"git", "-C", directory}, .env = {}};
  if (options.program.empty()) return plain_error("no 'git' program on path");
  options.argv.insert(options.argv.end(), args.begin(), args.end());
  // In a Git hook these name the user's own repository.
  for (char** entry = environ; *entry != nullptr; ++entry)
    if (const std::string_view name = split(*entry, '=')[0];
        name != "GIT_DIR" && name != "GIT_WORK_TREE" && name != "GIT_INDEX_FILE")
      options.env.emplace_back(*entry);
  const os::CommandResult result = TRY(os::run_command(options, kGitTimeout));
  if (result.exit_code == 0) return {};
  return plain_error("failed to run 'git " + join(args, " ") + "': " + std::string(trim(result.output)));
}

Status check_out_revision(const std::string& directory, const std::string& url, const std::string& ref,
                          bool submodules) {
  TRY(run_git(directory, {"init", "--quiet"}));
  TRY(run_git(directory, {"remote", "add", "--", "origin", url}));
  TRY(run_git(directory, {"fetch", "--depth=1", "--", url, ref.empty() ? "HEAD" : ref}));
  TRY(run_git(directory, {"checkout", "--quiet", "FETCH_HEAD"}));
  if (!submodules || ::access((directory + "/.gitmodules").c_str(), F_OK) != 0) return {};
  return run_git(directory, {"submodule", "update", "--init", "--recursive"});
}

}  // namespace

GitCheckouts::~GitCheckouts() {
  for (const auto& [revision, directory] : directories_) (void)os::remove_tree(directory);
}

Result<std::string> GitCheckouts::get(const std::string& url, const std::string& ref, bool submodules) {
  if (const auto known = directories_.find({url, ref, submodules}); known != directories_.end()) return known->second;
  const char* temporary = std::getenv("TMPDIR");
  std::string directory =
      std::string(temporary != nullptr && *temporary != 0 ? temporary : "/tmp") + "/kustomize-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) return plain_error("cannot create the directory " + directory);
  if (Status done = check_out_revision(directory, url, ref, submodules); !done) {
    (void)os::remove_tree(directory);
    return done.error();
  }
  return directories_[{url, ref, submodules}] = directory;
}

}  // namespace skerry::kubectl
