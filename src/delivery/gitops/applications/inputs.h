// Inputs: all beside the files that an Application is rendered from.
#pragma once

#include <string>

#include "delivery/gitops/applications/account.h"
#include "delivery/render/isolated.h"
#include "lib/tree/tree.h"

namespace skerry::gitops {

// A hub adds this file to a tree whose remote bases or dependencies are not exact versions. It changes when they do.
inline constexpr char kRemoteVersionsFile[] = ".skerry-remote-versions";

// The files of an Application's Source, with those of the Sources that it includes.
Result<source::Snapshot> files_of_application(SourceFiles& sources, const std::string& ns, const Json& spec);

using ReadObject = std::function<Result<Json>(const ObjectId&)>;  // null if there is none

struct Inputs {
  render::Recipe recipe{};
  std::string age_keys{};
  std::vector<std::string> secret_values{};  // of recipe.values, those that came from Secrets

  // Reads the ConfigMaps and Secrets that the spec names.
  static Result<Inputs> gather(Account& account, const Json& application);
  static Result<Inputs> gather(const ReadObject& read, const Json& application);

  // Differs whenever they do. As secret as they are.
  std::string text() const;
  // The same with the files that matter: those at the path, and those that were `read` the last time.
  std::string text(const tree::Tree& files, const std::vector<std::string>& read) const;

  // `cluster` is completed with the keys, and with what account and catalog know.
  Result<Release> render(const render::Renderer& renderer, const tree::Tree& files, Account& account,
                         const api::Catalog& catalog, render::Cluster cluster,
                         std::vector<std::string>& warnings) const;
};

}  // namespace skerry::gitops
