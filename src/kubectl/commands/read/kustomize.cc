// kubectl kustomize.
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>

#include "delivery/kustomize/kustomize.h"
#include "kubectl/commands/read/client_charts.h"
#include "kubectl/commands/read/commands.h"
#include "kubectl/commands/session.h"
#include "kubectl/commands/sources.h"
#include "lib/base/strings.h"

namespace skerry::kubectl {

namespace {

std::vector<Flag> flags_kustomize() {
  using enum FlagType;
  return {
      {"as-current-user", 0, kBool, "false", "Accepted for compatibility: functions in containers are not run."},
      {"enable-alpha-plugins", 0, kBool, "false", "Accepted for compatibility: external plugins are not run."},
      {"enable-helm", 0, kBool, "false", "Render helmCharts, with the built-in Helm engine."},
      {"env", 'e', kStrings, "", "Accepted for compatibility: functions in containers are not run."},
      {"helm-api-versions", 0, kStrings, "", "The apiVersions of helmCharts that set none."},
      {"helm-command", 0, kString, "helm", "Accepted for compatibility: no helm program is run."},
      {"helm-debug", 0, kBool, "false", "Accepted for compatibility: no helm program is run."},
      {"helm-kube-version", 0, kString, "", "The kubeVersion of helmCharts that set none."},
      {"load-restrictor", 0, kString, "LoadRestrictionsRootOnly",
       "LoadRestrictionsRootOnly lets a kustomization read only files below its own directory; LoadRestrictionsNone "
       "lifts that limit."},
      {"mount", 0, kStrings, "", "Accepted for compatibility: functions in containers are not run."},
      {"network", 0, kBool, "false", "Accepted for compatibility: functions in containers are not run."},
      {"network-name", 0, kString, "bridge", "Accepted for compatibility: functions in containers are not run."},
      {"output", 'o', kString, "", "Write to this file or directory instead of standard output."},
  };
}

Status write_file(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text;
  file.close();
  if (!file) return plain_error("open " + path + ": " + to_lower(std::strerror(errno)));
  return {};
}

// "apps_v1_deployment_web.yaml", with the namespace before it where there are several.
Status write_files(const std::string& folder, const std::vector<Json>& resources) {
  std::set<std::string> namespaces;
  for (const auto& r : resources) namespaces.insert(json::str(r, {"metadata", "namespace"}, "default"));
  for (const auto& r : resources) {
    std::string version = json::str(r, "apiVersion");
    for (char& c : version)
      if (c == '/') c = '_';
    std::string name = version + "_" + json::str(r, "kind") + "_" + json::str(r, {"metadata", "name"}) + ".yaml";
    if (namespaces.size() > 1 && r["metadata"].contains("namespace"))
      name = json::str(r, {"metadata", "namespace"}) + "_" + name;
    for (char& c : name)
      if (c == '/') c = '_';
    TRY(write_file(folder + "/" + to_lower(name), kustomize::to_yaml({r})));
  }
  return {};
}

Result<int> run_kustomize(Session& s) {
  if (s.words().size() > 1) return plain_error("specify one path to kustomization.yaml");
  std::string restrictor = s.flags.text("load-restrictor");
  if (restrictor != "LoadRestrictionsRootOnly" && restrictor != "LoadRestrictionsNone")
    return plain_error("illegal flag value --load-restrictor " + restrictor +
                       "; legal values: [LoadRestrictionsRootOnly LoadRestrictionsNone]");
  kustomize::Options options;
  options.load_restrictions = restrictor == "LoadRestrictionsRootOnly";
  options.warn = [&](const std::string& warning) { s.err << warning << std::endl; };
  ClientCharts charts;
  if (s.flags.boolean("enable-helm")) options.charts = &charts.renderer();
  options.helm_kube_version = s.flags.text("helm-kube-version");
  options.helm_api_versions = s.flags.list("helm-api-versions");
  auto files = client_files();
  auto built = kustomize::build_output(*files, s.words().empty() ? "." : s.words()[0], options);
  if (!built) return plain_error(built.error().message);
  for (const std::string& warning : charts.renderer().warnings()) options.warn("# Warning: " + warning);
  std::string output = s.flags.text("output");
  if (output.empty()) {
    s.out << kustomize::to_yaml(built->resources) << std::flush;
    return 0;
  }
  struct stat st {};
  if (::stat(output.c_str(), &st) == 0 && S_ISDIR(st.st_mode)) TRY(write_files(output, built->resources));
  else TRY(write_file(output, kustomize::to_yaml(built->resources)));
  return 0;
}

}  // namespace

const Command kKustomize{
    .use = "kustomize DIR",
    .brief = "Print the manifests that a kustomization produces",
    .text =
        "Read kustomization.yaml in DIR, or in the working directory, and print the resulting objects. "
        "Plugins that are programs or containers are not supported.",
    .examples =
        "  # What one shop would get\n"
        "  kubectl kustomize overlays/shop-17\n\n"
        "  # The kustomization here, into a file\n"
        "  kubectl kustomize -o all.yaml\n",
    .flags = flags_kustomize,
    .run = run_kustomize,
};

}  // namespace skerry::kubectl
