#include "delivery/fleet/commits/submodules.h"

#include "delivery/gitops/applications/prune.h"
#include "delivery/render/objects.h"
#include "lib/base/strings.h"
#include "lib/tree/missing.h"

namespace skerry::fleet {
namespace {

constexpr char kLeftOutRecord[] = "left-out";

tree::MissingSubmodules required_submodules(const tree::Tree& files) {
  return tree::missing_submodules(tree::without_optional(files));
}

// An application that cannot be rendered has none.
std::set<std::string> objects_of_site(Layout& layout, const SiteProfile& site, bool only_data) {
  std::set<std::string> all;
  for (const Assignment& assignment : layout.assignments(site).value_or(std::vector<Assignment>()))
    if (const Result<PackagePtr> package = layout.package(site, assignment.name))
      for (const RenderedObjectPtr& object : (*package)->objects)
        if (!only_data ||
            (!gitops::holds_no_data(gitops::ObjectId::of(object->value)) && !gitops::is_kept(object->value)))
          all.insert(render::identity_of(object->value));
  return all;
}

}  // namespace

bool has_gained_submodule(const tree::Tree& before, const tree::Tree& now) {
  const tree::MissingSubmodules lacked = tree::missing_submodules(before);
  return !tree::newly_missing(tree::missing_submodules(now), lacked).empty() &&
         tree::newly_missing(lacked, required_submodules(tree::mark_lost(now, before))).empty();
}

Status record_left_out(CommitStore& store, const std::string& revision, const tree::Tree& files) {
  tree::MissingSubmodules optional = tree::missing_submodules(files);
  for (const std::string& required : required_submodules(files)) optional.erase(required);
  if (optional.empty()) return {};
  return store.record_version(revision, kLeftOutRecord, join({optional.begin(), optional.end()}, "\n"));
}

Result<tree::Tree> require_unrecorded(CommitStore& store, const std::string& previous, const tree::Tree& files) {
  const std::string lines = "\n" + TRY(store.recorded_version(previous, kLeftOutRecord)) + "\n";
  return tree::mark_required(files,
                             [&](const std::string& one) { return lines.find("\n" + one + "\n") == lines.npos; });
}

std::set<std::string> left_out_for(Layout& layout, const SiteProfile& site) {
  std::set<std::string> all;
  for (const Assignment& assignment : layout.assignments(site).value_or(std::vector<Assignment>()))
    for (const std::string& placeholder : assignment.left_out)
      all.insert(placeholder.substr(0, placeholder.rfind('/')));
  return all;
}

std::string removed_object(Layout& before, Layout& after, const SiteProfile& site, bool only_data) {
  const std::set<std::string> kept = objects_of_site(after, site, /*only_data=*/false);
  for (const std::string& object : objects_of_site(before, site, only_data))
    if (!kept.contains(object)) return object;
  return "";
}

std::string removed_file(Layout& before, const tree::Tree& old_files, const tree::Tree& files,
                         const SiteProfile& site) {
  for (const Assignment& assignment : before.assignments(site).value_or(std::vector<Assignment>())) {
    const Result<PackagePtr> package = before.package(site, assignment.name);
    if (!package || (*package)->objects_known || assignment.is_repository) continue;
    for (const auto& [path, text] : (*package)->sources)
      if (old_files.has(path) && !files.has(path) && !tree::is_placeholder(path)) return "the file " + path;
  }
  return "";
}

}  // namespace skerry::fleet
