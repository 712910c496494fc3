#include "delivery/fleet/layout/site_variables.h"

#include "delivery/render/objects.h"
#include "delivery/render/original.h"
#include "delivery/render/variables.h"

namespace skerry::fleet {

void collect_site_variables(const Json& value, VariableNames& names) {
  render::collect_variables(value, names);
  std::erase_if(names,
                [](const std::string& name) { return !name.starts_with("site.") && !name.starts_with("values."); });
}

Result<SiteVariables> SiteVariables::read(const FleetFile& file, const tree::Tree& commit, const SiteProfile& site,
                                          LastValuesFile& last) {
  SiteVariables out;
  out.name_ = site.name;
  out.labels_ = site.labels;
  out.layers_.push_back(&file.values);
  for (const FleetFile::Group& group : file.groups)
    if (group.sites.matches(site.labels)) out.layers_.push_back(&group.values);
  out.layers_.push_back(&json::find(file.sites, {site.name, "values"}));
  const std::string path = file.site_values + "/" + site.name + ".yaml";
  const tree::File* own = file.site_values.empty() ? nullptr : commit.find(path);
  if (!own) return out;
  if (own->digest != last.digest) {
    const render::Cluster without_keys{.keep_encrypted = true};
    render::Reading reading(commit, without_keys);
    Json values = TRY(reading.read_values(path));
    if (reading.has_encrypted)
      return render::error_at(path,
                              "the hub cannot decrypt a site's values because it has no key: encrypt a Secret or one "
                              "of helm.valuesFiles instead");
    last = {own->digest, std::make_shared<const Json>(std::move(values))};
  }
  out.own_ = last.values;
  out.layers_.push_back(out.own_.get());
  return out;
}

Json SiteVariables::value_of(std::string_view name) const {
  constexpr std::string_view kLabel = "site.labels.", kValue = "values.";
  if (name == "site.name") return name_;
  if (name.starts_with(kLabel))
    if (const std::string* label = api::find_label(labels_, name.substr(kLabel.size()))) return *label;
  Json value;
  if (!name.starts_with(kValue)) return value;
  for (const Json* layer : layers_) {
    const Json& over = render::find_variable(*layer, name.substr(kValue.size()));
    if (over.is_object() && value.is_object()) helm::merge_values(value, over);
    else if (!over.is_null()) value = over;
  }
  return value;
}

Json SiteVariables::pick(const VariableNames& names) const {
  Json out;
  out["site"] = out["values"] = Json::object();
  for (const std::string& name : names) {
    const size_t dot = name.find('.');
    if (Json value = value_of(name); !value.is_null())
      out[name.substr(0, dot)][name.substr(dot + 1)] = std::move(value);
  }
  return out;
}

std::string SiteVariables::fingerprint(const VariableNames& names) const {
  std::string text;
  for (const std::string& name : names) {
    const auto [known, is_new] = texts_.try_emplace(name);
    if (is_new) known->second = json::dump(value_of(name)) + "\n";
    text += known->second;
  }
  return text;
}

}  // namespace skerry::fleet
