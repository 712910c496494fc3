#include "kubectl/read/client_charts.h"

#include <cerrno>
#include <cstdlib>

#include "kustomize/file_source.h"
#include "os/files.h"
#include "source/source.h"
#include "tree/folder.h"

namespace skerry::kubectl {
namespace {

Result<helm::Chart> load_chart_directory(const kustomize::ChartLocation& chart) {
  const tree::Tree files = TRY(tree::from_folder(chart.directory));
  const std::string prefix = chart.boundary == "/" ? chart.boundary : chart.boundary + "/";
  kustomize::DiskFiles disk;
  for (const tree::File& file : files.files()) {
    const std::string path = chart.directory + "/" + file.path;
    const std::string target = TRY(disk.resolve(path));
    if (!target.starts_with(prefix))
      return Error(Reason::kInvalid, "security; file '" + path + "' is not in or below '" + chart.boundary + "'");
  }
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
