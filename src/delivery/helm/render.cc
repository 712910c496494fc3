#include <algorithm>

#include "delivery/helm/documents.h"
#include "delivery/helm/values.h"
#include "lib/base/semver.h"
#include "lib/base/strings.h"
#include "lib/base/user_text.h"
#include "lib/json/documents.h"
#include "lib/json/extent.h"

namespace skerry::helm {
namespace {

constexpr size_t kLongestReleaseName = 53, kLongestMessage = 4096;

// Other kinds follow, by their names.
constexpr std::string_view kInstallOrder =
    " PriorityClass Namespace NetworkPolicy ResourceQuota LimitRange PodSecurityPolicy PodDisruptionBudget"
    " ServiceAccount Secret SecretList ConfigMap StorageClass PersistentVolume PersistentVolumeClaim"
    " CustomResourceDefinition ClusterRole ClusterRoleList ClusterRoleBinding ClusterRoleBindingList Role RoleList"
    " RoleBinding RoleBindingList Service DaemonSet Pod ReplicationController ReplicaSet Deployment"
    " HorizontalPodAutoscaler StatefulSet Job CronJob IngressClass Ingress APIService MutatingWebhookConfiguration"
    " ValidatingWebhookConfiguration ";

// Hook or not, the kind's rank, the kind, the file.
using InstallPlace = std::tuple<bool, size_t, std::string, std::string_view>;

InstallPlace install_place(const Json& object, std::string_view file) {
  const std::string kind = json::str(object, "kind");
  return {json::find(object, {"metadata", "annotations", "helm.sh/hook"}).is_string(),
          kInstallOrder.find(" " + kind + " "), kind, file};
}

Result<void> read_definitions(Rendering& rendering, const Part& part) {
  for (const auto& [path, bytes] : part.files.items()) {
    if (!path.starts_with("crds/") || !(path.ends_with(".yaml") || path.ends_with(".yml") || path.ends_with(".json")))
      continue;
    const std::string& text = bytes.get_ref<const std::string&>();
    if (!rendering.heap.work(50 + text.size() / 2)) return over_budget();
    const Status read = json::read_documents(text, [&](Json object, int line) -> Status {
      const json::Extent extent = json::extent_of(object);
      if (!rendering.heap.spend(extent.bytes + 128 * extent.values)) return over_budget();
      if (object.empty()) return {};
      if (json::str(object, "kind").empty())
        return error_at_line(static_cast<size_t>(line), "a document is no object with a kind");
      rendering.result.definitions.push_back(std::move(object));
      return {};
    });
    TRY(in_file(part.path + "/" + path, read));
    if (rendering.release.keep_texts) rendering.result.definition_texts.push_back(text);
  }
  return {};
}

Result<void> check_installable(const Json& metadata, const Release& release) {
  if (json::str(metadata, "type") == "library") return chart_error("library charts are not installable");
  if (release.name.size() > kLongestReleaseName || !is_dns_subdomain(release.name))
    return chart_error("release name " + in_quotes(release.name) + " is no DNS name of at most 53 characters");
  const std::string wanted = json::str(metadata, "kubeVersion"), actual = kube_version_of(release);
  if (wanted.empty()) return {};
  const auto range = VersionRange::parse(wanted.substr(0, kLongestMessage));
  const auto version = SemanticVersion::parse(actual);
  if (range && version && range->holds(*version)) return {};
  return chart_error("chart requires kubeVersion: " + wanted + " which is incompatible with Kubernetes " + actual);
}

Value release_value(Heap& heap, const Release& release) {
  Value out = heap.map();
  out.set("Name", Value::string(release.name));
  out.set("Namespace", Value::string(release.ns));
  out.set("Revision", Value::integer(release.revision));
  out.set("IsInstall", Value::boolean(!release.upgrade));
  out.set("IsUpgrade", Value::boolean(release.upgrade));
  out.set("Service", Value::string("Helm"));
  return out;
}

// The dot of each enabled part. Its files share it, and see what those before them have changed in it.
struct PartScopes {
  Rendering& rendering;
  Value release, capabilities;
  std::map<const Part*, Value> dots{};

  Result<Value> add(const Part& part, const Value& values) {
    Heap& heap = rendering.heap;
    if (rendering.release.check_schemas && !part.schema.empty()) {
      const auto faults = schema_faults(rendering, part.schema, values.to_json());
      if (heap.exhausted()) return over_budget();
      if (!faults.empty())
        return chart_error("values don't meet the specifications of the schema(s) in the following chart(s):\n" +
                           part.name + ":\n" + join(faults, "\n"));
    }
    const Value dot = heap.map(), subcharts = heap.map(), chart = heap.view(part.fields);
    for (const Part* child : part.children) {
      const Value* below = values.find(child->name);
      if (!rendering.disabled.contains(child))
        subcharts.set(child->name, TRY(add(*child, below && below->is_map() ? *below : heap.map())));
    }
    Items dependencies = chart.find("Dependencies")->items();
    std::erase_if(dependencies,
                  [&](const Value& one) { return subcharts.find(one.find("Name")->string()) == nullptr; });
    chart.set("Dependencies", heap.list(std::move(dependencies)));
    chart.set("Annotations", heap.view(json::find(part.fields, "Annotations"), Numbers::kInt64, &kStringMap));
    dot.set("Chart", chart);
    values.set_type(&kValuesType);
    dot.set("Values", values);
    dot.set("Files", heap.view(part.files, Numbers::kInt64, &kFiles));
    dot.set("Release", release);
    dot.set("Capabilities", capabilities);
    dot.set("Subcharts", subcharts);
    return dots[&part] = dot;
  }
};

Result<void> render_release(Rendering& rendering) {
  Heap& heap = rendering.heap;
  const Part& top = rendering.chart.parts[0];
  TRY(check_installable(top.metadata, rendering.release));
  rendering.result.warnings = rendering.chart.warnings;
  const Value values = TRY(release_values(rendering));
  for (const Part& part : rendering.chart.parts)
    if (!rendering.disabled.contains(&part)) TRY(read_definitions(rendering, part));
  PartScopes scopes{rendering, release_value(heap, rendering.release), capabilities_value(rendering)};
  TRY(scopes.add(top, values));

  std::multimap<InstallPlace, Document> ordered;
  for (const auto& [part, file] : rendering.chart.templates) {
    if (rendering.disabled.contains(part) || base_name(file.name).starts_with('_')) continue;
    const Value dot = scopes.dots[part], about = heap.map();
    about.set("Name", Value::string(file.name));
    about.set("BasePath", Value::string(part->path + "/templates"));
    dot.set("Template", about);
    auto text = rendering.run_file(file, dot);
    if (!text) {
      if (text.error().message.find(file.name) == std::string::npos) text.error().message.insert(0, file.name + ": ");
      return text.error();
    }
    std::vector<Document> documents;
    if (!file.name.ends_with("NOTES.txt")) TRY(read_documents(rendering, file.name, *text, documents));
    else if (part == &top) rendering.result.notes = std::move(*text);
    for (Document& document : documents) {
      InstallPlace place = install_place(document.object, file.name);
      ordered.emplace(std::move(place), std::move(document));
    }
  }
  if (heap.exhausted()) return over_budget();
  for (auto& [place, document] : ordered) {
    rendering.result.objects.push_back(std::move(document.object));
    if (rendering.release.keep_texts) rendering.result.object_texts.push_back(std::move(document.text));
    rendering.result.sources.emplace_back(std::get<std::string_view>(place));
  }
  return {};
}

}  // namespace

Result<Rendered> Chart::render(const Release& release) const {
  Rendering rendering(*loaded_, release);
  const auto done = render_release(rendering);
  if (!done) return Error(done.error().reason, done.error().message.substr(0, kLongestMessage));
  return std::move(rendering.result);
}

}  // namespace skerry::helm
