#include "delivery/render/dependencies.h"

#include "lib/base/strings.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::render {

Result<tree::Tree> read_dependency(Reading& reading, const std::string& chart_path,
                                   const helm::Dependency& dependency) {
  constexpr std::string_view kLocal = "file://";
  const std::string& repository = dependency.repository;
  if (repository.starts_with('@') || repository.starts_with("alias:"))
    return Error(Reason::kInvalid, in_quotes(repository) + " is a name from `helm repo add`: use the repository's URL");
  if (!repository.starts_with(kLocal)) return reading.fetch({"chart", repository, dependency.name, dependency.version});

  // As in Flux, an absolute path starts at the top of the Source.
  const std::string given = repository.substr(kLocal.size());
  const std::string path = clean_path(given.starts_with('/') ? "." + given : "./" + chart_path + "/" + given);
  TRY(tree::require_directory(reading.tree, path));
  if (!reading.tree.has(path + "/Chart.yaml"))
    return Error(Reason::kInvalid, "the Source has no " + path + "/Chart.yaml");
  for (const tree::File& file : reading.tree.below(path)) reading.paths.insert(file.path);
  return reading.tree.subtree(path);
}

}  // namespace skerry::render
