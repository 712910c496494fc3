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

// Finds by bisection those of `placeholders` with which the rendering fails.
void find_reached(std::span<const tree::File> placeholders,
                  const std::function<bool(std::span<const tree::File>)>& fails_with,
                  std::vector<tree::File>& reached) {
  if (placeholders.empty() || !fails_with(placeholders)) return;
  if (placeholders.size() == 1) return reached.push_back(placeholders.front());
  find_reached(placeholders.first(placeholders.size() / 2), fails_with, reached);
  find_reached(placeholders.subspan(placeholders.size() / 2), fails_with, reached);
}

Rendered with_left_out(Rendered out, const tree::Tree& files, const std::function<bool(const tree::Tree&)>& renders) {
  const tree::Tree placeholders =
      tree::filter(files, [](const tree::File& file) { return tree::is_placeholder(file.path); });
  const auto fails_with = [&](std::span<const tree::File> some) {
    return !renders(
        tree::mount(without_placeholders(files), "", tree::Tree({some.begin(), some.end()}, files.contents())));
  };
  std::vector<tree::File> reached;
  find_reached(placeholders.files(), fails_with, reached);
  const std::set<std::string> notes = tree::describe_missing(tree::Tree(reached, files.contents()));
  out.notes.insert(out.notes.begin(), notes.begin(), notes.end());
  for (const tree::File& file : reached) out.files.push_back(file.path);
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
  const auto renders = [&](const tree::Tree& some) { return strictly(some, recipe, observed).has_value(); };
  if (partial) return with_left_out(std::move(*partial), files, renders);

  // A submodule is the cause if the outcome depends on its placeholder.
  hides_placeholders = true;
  const Result<Rendered> plain = strictly(without_placeholders(files), recipe, observed);
  if (plain) return Error(Reason::kServiceUnavailable, partial.error().message);
  if (plain.error().message == strict.error().message) return strict;
  return Error(Reason::kServiceUnavailable, strict.error().message + "; without it: " + plain.error().message);
}

}  // namespace skerry::render
