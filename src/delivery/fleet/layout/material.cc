#include "delivery/fleet/layout/material.h"

#include <algorithm>
#include <array>

#include "delivery/gitops/expansion/expansion.h"
#include "delivery/render/variables.h"
#include "lib/tree/missing.h"
#include "lib/tree/tar.h"

namespace skerry::fleet {
namespace {

void note_reading(render::Reading& reading, Material& material) {
  std::string listing = material.status ? "" : material.status.error().message;
  for (const std::string& path : reading.paths) listing += "\n" + reading.tree.find(path)->digest + path;
  for (const auto& [origin, files] : material.remotes.trees) listing += "\n" + origin + files.digest();
  material.digest = tree::digest_of(listing);
  material.paths = std::move(reading.paths);
  material.has_encrypted = reading.has_encrypted;
}

bool names_history_field(const std::string& text) {
  return std::ranges::any_of(std::array{".Release.IsUpgrade", ".Release.IsInstall", ".Release.Revision"},
                             [&](const char* word) { return text.find(word) != text.npos; });
}

// Also for `with .Release` and `index`, and in a packed dependency.
bool may_read_history(const std::string& path, const std::string& text, bool unpacks = true) {
  if (path.ends_with(".txt") || path.ends_with(".md")) return false;
  if (!path.ends_with(".tgz"))
    return std::ranges::any_of(std::array{"IsUpgrade", "IsInstall", ".Revision"},
                               [&](const char* word) { return text.find(word) != text.npos; });
  if (!unpacks) return true;
  const Result<tree::Tree> packed = tree::from_tar(text, {.files = 5000, .bytes = 32 << 20});
  return !packed || std::ranges::any_of(packed->files(), [&](const tree::File& file) {
    return may_read_history(file.path, packed->read(file.path).value_or(""), /*unpacks=*/false);
  });
}

Status search_chart_file(const tree::Tree& files, const std::string& path, bool is_legacy, Material& material) {
  if (path.ends_with(".txt") || path.ends_with(".md")) return {};
  const std::string text = TRY(files.read(path));
  // An upgrade of the hub must not change where the current commit is rendered, because that would run hooks.
  if (!material.asks_for_history)
    material.asks_for_history = is_legacy ? names_history_field(text) : may_read_history(path, text);
  for (const char* word : {"skerry.io/v", "helm.cattle.io/", ".fluxcd.io/v", "argoproj.io/v"})
    material.refers |= text.find(word) != text.npos;
  material.refers |= path.ends_with(".tgz");
  return {};
}

Status search_chart(const render::Reading& chart, bool is_legacy, Material& material) {
  for (const std::string& path : chart.paths) TRY(search_chart_file(chart.tree, path, is_legacy, material));
  for (const auto& [origin, files] : material.remotes.trees)
    for (const tree::File& file : files.files()) TRY(search_chart_file(files, file.path, is_legacy, material));
  return {};
}

Status read_application(render::Reading& reading, const render::Recipe& recipe, const LayoutTools& tools,
                        Material& material) {
  const render::Recipe as_it_is{.path = recipe.path, .format = recipe.format, .only_reads = true};
  render::Rendered content = TRY(tools.render(reading.tree, as_it_is, {}, material.remotes));
  for (const std::string& path : content.files)
    if (reading.tree.has(path)) reading.paths.insert(path);
  for (const std::string& path : reading.paths)
    if (tree::is_placeholder(path)) material.left_out.insert(path);
  reading.has_encrypted = content.has_encrypted;
  material.chart = content.format == render::Format::kHelm;
  material.repeatable = content.repeatable;
  material.refers = !material.remotes.trees.empty();
  if (material.chart) TRY(search_chart(reading, tools.is_legacy, material));
  material.warnings = std::move(content.notes);
  material.placement = render::Placement(content.objects);
  const Json no_variables = SiteVariables().pick({});
  for (size_t i = 0; i < content.objects.size(); ++i) {
    RenderedObject object{std::move(content.objects[i]), std::move(content.origins[i])};
    material.refers |= gitops::refers_to_files(object.value) || json::str(object.value, "kind") == "BackupSchedule";
    VariableNames names;
    collect_site_variables(object.value, names);
    object.common = names.empty();
    material.variables.merge(names);
    for (const std::string& warning : render::mistyped_variables(object.value, no_variables))
      material.warnings.push_back(object.origin + ": " + warning);
    if (object.common) {
      if (auto done = render::substitute_in_object(object.value, no_variables); !done)
        return render::error_at(object.origin, done.error().message);
      material.placement.place(object.value, recipe.target_namespace, {});
    }
    material.objects.push_back(std::make_shared<const RenderedObject>(std::move(object)));
  }
  return {};
}

}  // namespace

std::shared_ptr<Material> Material::of_application(const tree::Tree& commit, const render::Recipe& recipe,
                                                   const LayoutTools& tools) {
  const render::Cluster without_keys{.keep_encrypted = true};
  render::Reading reading(commit, without_keys);
  auto material = std::make_shared<Material>();
  material->status = read_application(reading, recipe, tools, *material);
  note_reading(reading, *material);
  return material;
}

std::shared_ptr<Material> Material::of_values(const tree::Tree& commit, const std::string& path) {
  const render::Cluster without_keys{.keep_encrypted = true};
  render::Reading reading(commit, without_keys);
  auto material = std::make_shared<Material>();
  if (auto values = reading.read_values(path)) material->values = std::move(*values);
  else material->status = values.error();
  collect_site_variables(material->values, material->variables);
  note_reading(reading, *material);
  return material;
}

Result<std::vector<RenderedObjectPtr>> Material::objects_with(const Json& given,
                                                              const std::string& target_namespace) const {
  std::vector<RenderedObjectPtr> out = objects;
  for (RenderedObjectPtr& object : out) {
    if (object->common) continue;
    RenderedObject own = *object;
    if (auto done = render::substitute_in_object(own.value, given); !done)
      return render::error_at(own.origin, done.error().message);
    placement.place(own.value, target_namespace, {});
    object = std::make_shared<const RenderedObject>(std::move(own));
  }
  return out;
}

}  // namespace skerry::fleet
