#include "delivery/render/missing_submodules.h"

#include <algorithm>

#include "lib/tree/missing.h"
#include "lib/tree/mount.h"

namespace skerry::render {
namespace {

tree::Tree without_placeholders(const tree::Tree& files) {
  return tree::filter(files, [](const tree::File& file) { return !tree::is_placeholder(file.path); });
}

tree::Tree require_what_was_read(const tree::Tree& files, const std::vector<std::string>& read) {
  return tree::mark_required(files, [&](const std::string& submodule) {
    const std::string directory = submodule.substr(0, submodule.rfind('@')) + "/";
    return std::ranges::count(read, directory + tree::kPlaceholderName) == 0 &&
           std::ranges::any_of(read, [&](const std::string& path) { return (path + "/").starts_with(directory); });
  });
}

Rendered with_missing_noted(Rendered out, const tree::Tree& files, const Recipe& recipe) {
  const std::set<std::string> notes = tree::describe_missing(files);
  out.notes.insert(out.notes.begin(), notes.begin(), notes.end());
  // An Application is rendered again when one of these goes.
  for (const tree::File& file : files.files())
    if (tree::is_placeholder(file.path) && !recipe.only_reads) out.files.push_back(file.path);
  std::ranges::sort(out.files);
  return out;
}

}  // namespace

Result<Rendered> render_around_submodules(RenderTree strictly, const tree::Tree& files, const Recipe& recipe,
                                          const Cluster& cluster) {
  bool remote_lacks_one = false, hides_placeholders = false;
  Cluster observed = cluster;
  if (cluster.fetch)
    observed.fetch = [&](const Remote& remote) -> Result<tree::Tree> {
      const tree::Tree fetched = TRY(cluster.fetch(remote));
      remote_lacks_one = remote_lacks_one || !tree::require_directory(fetched, "");
      return hides_placeholders ? without_placeholders(fetched) : fetched;
    };
  Result<Rendered> strict = strictly(files, recipe, observed);
  if (strict || (!remote_lacks_one && tree::require_directory(files, ""))) return strict;

  Result<Rendered> partial =
      strictly(tree::without_optional(require_what_was_read(files, recipe.known_manifests)), recipe, observed);
  if (partial) return with_missing_noted(std::move(*partial), files, recipe);

  // A submodule is the cause if the outcome depends on its placeholder.
  hides_placeholders = true;
  const Result<Rendered> plain = strictly(without_placeholders(files), recipe, observed);
  if (plain) return Error(Reason::kServiceUnavailable, partial.error().message);
  if (plain.error().message == strict.error().message) return strict;
  return Error(Reason::kServiceUnavailable, strict.error().message + "; without it: " + plain.error().message);
}

}  // namespace skerry::render
