// The CustomResourceDefinitions in the executable (embedded/definitions), and how they get into a cluster.
//
// One that Skerry wrote has a label with the digest of its text and the generation that it got. So its header tells
// whether it is current, and whether somebody else has changed its spec since. Another label has the version that wrote
// it: what a later one has written counts as current.
#pragma once

#include <map>
#include <optional>
#include <string_view>

#include "kube/api/object.h"
#include "kube/client/client.h"

namespace skerry::app {

struct Definition {
  std::string_view name, digest, packed;
};
std::optional<Definition> find_definition(std::string_view name);  // "rollouts.argoproj.io"

enum class Installed { kNot, kOutdated, kCurrent, kByAnother };
// `there` may be null. What is in the group skerry.io is nobody else's.
Installed how_installed(const Definition& definition, const api::Object* there);
Result<api::ObjectPtr> install_definition(client::Client& client, const Definition& definition,
                                          const api::Object* there);
// The same for a CRD that an uninstalled chart has left: its labels and annotations are removed too.
Status reclaim_definition(client::Client& client, const Definition& definition, const api::Object& there);

// Gives the roles view, edit and admin what the label skerry.io/access of these definitions says: "view", "edit", or
// "steer", which is edit with the subresources scale and status. Writes only what differs.
Status grant_access(client::Client& client, const std::map<std::string, api::ObjectPtr>& definitions);

}  // namespace skerry::app
