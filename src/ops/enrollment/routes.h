// The API route of `skerry hub machines` and of the web page.
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/hub/feature.h"
#include "kube/client/api_route.h"

namespace skerry::enrollment {

// Each request needs a verb on machines.skerry.io:
//
//   GET, optionally with ?waiting=true                        list               {items, caHash}
//   POST {action: approve|replace, fingerprint, place, role}  create             the Machine
//   POST {action: passphrase, site}                           get on passphrase  {passphrase}
//   POST {action: recovery-key, fingerprint}                  create on recovery {recoveryKey}
//   POST {action: unlock, fingerprint}                        create on recovery the machine's identifiers
inline constexpr char kMachinesPath[] = "/v1-skerry/hub/machines";

// Adds the route. It answers while the returned feature runs.
fleet::MakeHubFeature add_enrollment(std::vector<client::ApiRoute>& routes, std::string tpm_authorities);

}  // namespace skerry::enrollment
