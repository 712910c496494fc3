#include "kubectl/commands/read/client_charts.h"

#include <sys/stat.h>

#include <cerrno>
#include <cstdlib>

#include "delivery/kustomize/file_source.h"
#include "delivery/source/source.h"
#include "lib/os/files.h"
#include "lib/tree/builder.h"

namespace skerry::kubectl {
namespace {

// Symbolic links are followed, as by Helm, as long as they stay in the chart's boundary.
Result<helm::Chart> load_chart_directory(const kustomize::ChartLocation& chart) {
  const std::string boundary = chart.boundary == "/" ? chart.boundary : chart.boundary + "/";
  const tree::Bounds bounds;
  tree::Builder builder(nullptr, bounds);
  kustomize::DiskFiles disk;
  for (std::vector<std::string> waiting{""}; !waiting.empty();) {
    const std::string prefix = std::move(waiting.back());
    waiting.pop_back();
    const std::vector<std::string> names = TRY(os::list_directory(chart.directory + "/" + prefix));
    for (const std::string& name : names) {
      if (name == ".git") continue;
      const std::string path = prefix + name, whole = chart.directory + "/" + path;
      struct stat status {};
      if (::stat(whole.c_str(), &status) != 0) return errno_error("stat " + whole, errno);  // also a loop of links
      const std::string target = TRY(disk.resolve(whole));
      if (!target.starts_with(boundary))
        return Error(Reason::kInvalid, "security; file '" + whole + "' is not in or below '" + chart.boundary + "'");
      if (S_ISDIR(status.st_mode)) {
        TRY(builder.count(path));
        waiting.push_back(path + "/");
      } else if (S_ISREG(status.st_mode)) {
        std::string content = TRY(os::read_file(target, bounds.file_bytes));
        TRY(builder.add(path, std::move(content)));
      }
    }
  }
  const tree::Tree files = TRY(builder.finish());
  return helm::Chart::load(files);
}

// The result is in memory, so it outlives `directory`.
Result<tree::Tree> pull_chart_through(const std::string& directory, const render::Remote& remote) {
  tree::Store store(directory);
  const source::Origin origin{
      .kind = source::Origin::Kind::kChart, .url = remote.url, .semver = remote.version, .chart = remote.name};
  const source::Fetched fetched = TRY(source::fetch(origin, store));
  if (!fetched.snapshot) return internal_error("the fetch returned no files");
  const tree::Tree& stored = fetched.snapshot->tree;
  std::map<std::string, std::string> files;
  for (const tree::File& file : stored.files()) files[file.path] = TRY(stored.read(file.path));
  return tree::Tree::of(std::move(files));
}

Result<tree::Tree> pull_chart(const render::Remote& remote) {
  const char* temporary = std::getenv("TMPDIR");
  std::string directory = std::string(temporary != nullptr && *temporary != 0 ? temporary : "/tmp") + "/chart-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) return errno_error("create " + directory, errno);
  auto files = pull_chart_through(directory, remote);
  (void)os::remove_tree(directory);
  return files;
}

}  // namespace

ClientCharts::ClientCharts()
    : cluster_{.now = std::chrono::system_clock::now(), .fetch = pull_chart},
      renderer_(load_chart_directory, cluster_) {}

}  // namespace skerry::kubectl
