#include "delivery/render/original.h"

#include "delivery/kustomize/allowance.h"
#include "delivery/kustomize/kustomize.h"
#include "delivery/kustomize/shown.h"
#include "delivery/render/chart_release.h"
#include "delivery/render/dependencies.h"
#include "delivery/render/kustomize_charts.h"
#include "delivery/render/manifests.h"
#include "delivery/render/objects.h"
#include "delivery/render/remote_files.h"
#include "delivery/render/variables.h"
#include "lib/base/strings.h"
#include "lib/crypto/sops.h"
#include "lib/json/yaml.h"
#include "lib/tree/missing.h"
#include "lib/tree/tree.h"

namespace skerry::render {
namespace {

class KustomizeTree final : public kustomize::FileSource {
 public:
  explicit KustomizeTree(Reading& reading) : reading_(reading) {}
  bool exists(const std::string& path) override { return reading_.tree.has(path) || is_directory(path); }
  bool is_directory(const std::string& path) override {
    return reading_.tree.has_folder(path) || !tree::require_path(reading_.tree, path);
  }
  Result<std::string> read(const std::string& path) override {
    auto text = reading_.read(path);
    if (!text && !text.error().is(Reason::kNotFound)) unreadable = text.error();
    return text;
  }
  Result<std::string> resolve(const std::string& path) override {
    if (Status whole = tree::require_path(reading_.tree, path); !whole) return unreadable.emplace(whole.error());
    if (!exists(path)) return Error(Reason::kNotFound, path + ": no such file or directory");
    return path;
  }

  std::optional<Error> unreadable;  // says more than what kustomize makes of it

 private:
  Reading& reading_;
};

// The file in its own format, without what SOPS keeps in it for itself.
Result<std::string> left_encrypted(const std::string& path, const std::string& text) {
  const crypt::SopsFormat format = crypt::sops_format(path);
  std::string out;
  if (format == crypt::SopsFormat::kBinary) return text;
  if (format == crypt::SopsFormat::kDotenv) {
    for (std::string_view line : split(text, '\n'))
      if (!line.starts_with("sops_")) out.append(line).append("\n");
    return out;
  }
  for (Document& document : TRY(parse_documents(path, text))) {
    if (document.value.is_object()) document.value.erase("sops");
    if (format == crypt::SopsFormat::kJson) return json::dump(document.value);
    out += "---\n" + json::dump_yaml(document.value);
  }
  return out;
}

Format format_at(const tree::Tree& files, const std::string& folder) {
  if (files.has(folder + "/Chart.yaml")) return Format::kHelm;
  return kustomization_in(files, folder).empty() ? Format::kManifests : Format::kKustomize;
}

Result<helm::Chart> read_chart(Reading& reading, const std::string& path) {
  TRY(tree::require_directory(reading.tree, path));
  for (const tree::File& file : reading.tree.below(path)) reading.paths.insert(file.path);
  auto chart = helm::Chart::load(reading.tree.subtree(path), [&](const helm::Dependency& dependency) {
    return read_dependency(reading, path, dependency);
  });
  if (!chart) return error_at(clean_path(path), chart.error().message);
  return chart;
}

bool is_chart_test(const Json& object) {
  const std::string hooks = json::str(object, {"metadata", "annotations", "helm.sh/hook"});
  for (std::string_view hook : split(hooks, ','))
    if (!trim(hook).starts_with("test")) return false;
  return true;
}

Status read_kustomization(Reading& reading, const std::string& path, Rendered& out) {
  KustomizeTree files(reading);
  const std::string origin = clean_path("./" + path + "/kustomization.yaml");
  kustomize::Allowance allowance(kMaxWeight);
  const kustomize::HiddenContents hidden(reading.has_encrypted);
  RemoteFiles all(files, reading);
  const auto load_chart = [&](const kustomize::ChartLocation& chart) {
    const auto [checkout, inner] = all.locate(chart.directory);
    if (checkout == nullptr) return read_chart(reading, clean_path("./" + inner));
    Reading remote(*checkout, reading.cluster());
    return read_chart(remote, clean_path("./" + inner));
  };
  KustomizeCharts charts(load_chart, reading.cluster());
  kustomize::Options options;
  options.load_restrictions = reading.load_restrictions;
  if (reading.refuses_helm_charts.empty()) options.charts = &charts;
  else options.without_charts = reading.refuses_helm_charts;
  auto built = kustomize::build_output(all, "/" + path, options);
  if (allowance.exceeded()) return error_at(origin, "it takes too much memory");
  if (!built) return files.unreadable.value_or(error_at(origin, built.error().message));
  out.repeatable = charts.is_repeatable();
  for (const std::string& warning : built->warnings) out.warnings.push_back(origin + ": " + warning);
  for (const std::string& warning : charts.warnings()) out.warnings.push_back(origin + ": " + warning);
  for (Json& object : built->resources)
    if (!charts.has_rendered() || !is_chart_test(object)) TRY(add_object({std::move(object), origin}, out));
  return {};
}

}  // namespace

std::string path_from(const std::string& directory, const std::string& path) {
  const std::string clean = clean_path("./" + directory + "/" + path);
  return clean == "." ? "" : clean;
}

std::string kustomization_in(const tree::Tree& files, const std::string& directory) {
  for (const char* name : {"kustomization.yaml", "kustomization.yml", "Kustomization"})
    if (std::string path = path_from(directory, name); files.has(path)) return path;
  return "";
}

Result<std::string> Reading::read(const std::string& path) {
  const tree::File* file = tree.find(path);
  if (!file || tree::is_placeholder(path)) TRY(tree::require_path(tree, path));
  if (!file) return Error(Reason::kNotFound, path + ": there is no such file");
  paths.insert(file->path);
  std::string text = TRY(tree.read(path));
  if (!crypt::is_sops(text)) return text;
  has_encrypted = true;
  if (cluster_.keep_encrypted) return left_encrypted(file->path, text);
  if (trim(cluster_.age_keys).empty())
    return error_at(
        file->path,
        "it is encrypted by SOPS, and no key is given: set decryption.secretName, or decryption.secretRef in Flux");
  const auto keys = TRY(crypt::parse_age_keys(cluster_.age_keys));
  auto plain = crypt::sops_decrypt(text, crypt::sops_format(path), keys);
  if (!plain) return error_at(file->path, plain.error().message);
  return plain;
}

Result<tree::Tree> Reading::fetch(const Remote& remote) const {
  if (!cluster_.fetch) return Error(Reason::kInvalid, "it is not in the Source, and nothing can be fetched here");
  return cluster_.fetch(remote);
}

Result<Json> Reading::read_values(const std::string& path) {
  Json values = Json::object();
  const std::string text = TRY(read(path));
  for (const Document& document : TRY(parse_documents(path, text))) {
    if (!document.value.is_object()) return error_at(document.origin, "values must be a map");
    helm::merge_values(values, document.value);
  }
  return values;
}

Result<Original> read_original(Reading& reading, const std::string& given, Format format) {
  std::string path = clean_path("./" + given);
  if (path == ".") path.clear();
  const tree::Tree& files = reading.tree;
  TRY(tree::require_path(files, path));
  if (!path.empty() && !files.has(path) && !files.has_folder(path))
    return Error(Reason::kNotFound, path + ": there is no such file or folder");
  if (path.empty() && !files.empty() && format == Format::kDetect) {
    // A packed chart has all its files in one folder.
    const std::string first(split(files.files().front().path, '/').front());
    if (files.has(first + "/Chart.yaml") && files.below(first).size() == files.files().size()) path = first;
  }
  Original out;
  out.content.format = format == Format::kDetect ? format_at(files, path) : format;
  if (format == Format::kDetect && out.content.format == Format::kHelm && !kustomization_in(files, path).empty())
    out.content.notes.push_back("the kustomization beside Chart.yaml is not used; to build it, set format: Kustomize");
  if (out.content.format == Format::kHelm) out.chart = TRY(read_chart(reading, path));
  else if (out.content.format == Format::kKustomize) TRY(read_kustomization(reading, path, out.content));
  else TRY(read_manifests(reading, path, out.content));
  return out;
}

Status add_values(Json& values, Json more, const std::string& origin, const Json& variables) {
  if (auto done = substitute_in_values(more, variables); !done) return error_at(origin, done.error().message);
  if (more.is_object()) helm::merge_values(values, more);
  else if (!more.is_null()) return error_at(origin, "values must be a map");
  if (weight_of(values) > kMaxValuesWeight) return error_at(origin, "the values are too large together");
  return {};
}

Result<Rendered> render_chart(const helm::Chart& chart, const Recipe& recipe, Json values, const Cluster& cluster,
                              bool check_schemas) {
  const std::string name = json::str(chart.metadata(), "name"), origin = "chart " + name;
  helm::StableRandom random(cluster.seed.empty() ? SystemRandom().bytes(32) : cluster.seed);
  const helm::Release release{.name = recipe.release_name.empty() ? name : recipe.release_name,
                              .ns = recipe.target_namespace.empty() ? "default" : recipe.target_namespace,
                              .revision = cluster.release_revision,
                              .upgrade = cluster.release_revision > 1,
                              .values = std::move(values),
                              .integer_values = recipe.integer_values,
                              .kube_version = cluster.kube_version,
                              .api_versions = cluster.api_versions,
                              .lookup = cluster.lookup,
                              .random = &random,
                              .now = cluster.now,
                              .documents = cluster.known_documents,
                              .check_schemas = check_schemas};
  auto made = chart.render(release);
  if (!made) return error_at(origin, made.error().message);
  std::ranges::for_each(made->missing_apis, cluster.note_missing_api);
  Rendered out{.warnings = std::move(made->warnings),
               .format = Format::kHelm,
               .repeatable = !made->used_lookup && !made->used_random && !made->used_time};
  if (cluster.describes_release) out.release = describe_release(chart, release, *made);
  for (Json& object : made->definitions) TRY(add_object({std::move(object), origin}, out));
  out.definitions = out.objects.size();
  for (Json& object : made->objects)
    if (!is_chart_test(object)) TRY(add_object({std::move(object), origin}, out));
  merge_repeated_objects(out, release.ns, cluster);
  return out;
}

}  // namespace skerry::render
