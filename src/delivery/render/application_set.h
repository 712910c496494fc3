// The generators and the template of Argo CD's ApplicationSet. Pure.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// `options`:
//   applicationSet  the object, with metadata and spec
//   clusters        [{name, server, labels, annotations, implicit}]; a selector leaves implicit ones out
//   site            {name, server}, optional: Applications for other destinations are left out
//   repositories    [{repoURL, revision, root}]: where the tree holds the files of each git generator
//
// Gives Argo CD's Applications. Invalid for a generator that is not supported.
Result<std::vector<Json>> generate_applications(Reading& reading, const Json& options);

inline constexpr char kArgoSecretType[] = "argocd.argoproj.io/secret-type";  // a label
inline constexpr char kArgoSiteMark[] = "skerry.io/site";  // "true" on the cluster Secret that a hub sends to its site

// A Site of a hub as an entry of `clusters`. Its server is only a name.
Json site_as_cluster(const std::string& name, const Json& labels);

// Whether the destination of this Application has the name or the server of `cluster`.
bool is_destined_for(const Json& application, const Json& cluster);

// The `git` members of these generators and of those nested in them.
std::vector<Json> git_generators(const Json& generators);

}  // namespace skerry::render
