#include "delivery/render/composition.h"

#include <algorithm>

#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/tree/mount.h"

namespace skerry::render {

Result<Rendered> build_with_files(Reading& reading, const std::string& directory,
                                  std::map<std::string, std::string> files, const Cluster& cluster) {
  const tree::Tree changed = tree::mount(reading.tree, "", tree::Tree::of(std::move(files)));
  Reading inner(changed, cluster);
  Original built = TRY(read_original(inner, directory, Format::kKustomize));
  for (const std::string& path : inner.paths)
    if (reading.tree.has(path)) reading.paths.insert(path);
  reading.has_encrypted = reading.has_encrypted || inner.has_encrypted;
  return std::move(built.content);
}

Status append(Rendered& out, Rendered part) {
  for (size_t i = 0; i < part.objects.size(); ++i)
    TRY(add_object({std::move(part.objects[i]), std::move(part.origins[i])}, out));
  out.notes.insert(out.notes.end(), part.notes.begin(), part.notes.end());
  out.warnings.insert(out.warnings.end(), part.warnings.begin(), part.warnings.end());
  if (out.release.is_null()) out.release = std::move(part.release);
  out.repeatable = out.repeatable && part.repeatable;
  return {};
}

Status add_namespace(Rendered& out, const std::string& name, const Json& labels, const Json& annotations) {
  const auto is_it = [&](const Json& object) { return identity_of(object) == "Namespace " + name; };
  if ((labels.empty() && annotations.empty()) || std::ranges::any_of(out.objects, is_it)) return {};
  Json object = {{"apiVersion", "v1"}, {"kind", "Namespace"}};
  object["metadata"]["name"] = name;
  if (!labels.empty()) object["metadata"]["labels"] = labels;
  if (!annotations.empty()) object["metadata"]["annotations"] = annotations;
  return add_object({std::move(object), "the namespace's labels and annotations"}, out);
}

Result<Rendered> conclude(const Reading& reading, Rendered out, const std::string& default_namespace,
                          const Cluster& cluster, bool last_wins) {
  const Placement placement(out.objects);
  for (Json& object : out.objects) placement.place(object, default_namespace, cluster);
  Uniqueness uniqueness;
  size_t weight = 0;
  for (size_t i = out.objects.size(); i-- > 0;) {
    weight += weight_of(out.objects[i]);
    if (weight > kMaxWeight) return error_at(out.origins[i], "the objects are too large together");
    const Status unique = uniqueness.add(out.objects[i], out.origins[i]);
    if (unique) continue;
    if (!last_wins) return unique.error();
    out.warnings.push_back(unique.error().message);
    out.objects.erase(out.objects.begin() + static_cast<ptrdiff_t>(i));
    out.origins.erase(out.origins.begin() + static_cast<ptrdiff_t>(i));
  }
  out.files.assign(reading.paths.begin(), reading.paths.end());
  out.has_encrypted = reading.has_encrypted;
  return out;
}

}  // namespace skerry::render
