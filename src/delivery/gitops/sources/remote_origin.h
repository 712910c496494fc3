// Where, and with which credentials, the server fetches what the files of a Source refer to.
#pragma once

#include "delivery/render/render.h"
#include "delivery/source/source.h"
#include "kube/client/client.h"

namespace skerry::gitops {

// Without credentials. BadRequest for an unknown kind.
Result<source::Origin> origin_of_remote(const render::Remote& remote);

// Makes the origin name that revision, and not verify it.
void select_revision(source::Origin& origin, const std::string& revision);

// Whether the AppProjects of all Applications that follow `source` allow that repository.
Result<bool> projects_permit(client::Client& client, const Json& source, const std::string& url);

// Adds the credentials and TLS settings of the first of these that there is: a Source or a HelmRepository of Flux in
// the namespace of `source` with the same URL, or `source` itself if the URL has its scheme, host and port.
Status add_remote_credentials(client::Client& client, const Json& source, source::Origin& origin);

}  // namespace skerry::gitops
