// Creates, lists and deletes the tokens with which sites register.
#pragma once

#include <string>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"

namespace skerry::fleet {

// `client` may read and write the Secrets of kube-system. No answer contains a stored hash.
//
//   {action: create, site, ttl, uses, labels}  returns {token}
//   {action: list}                             returns {items: [{id, site, expires, uses, labels}]}
//   {action: delete, id}                       returns {}
Result<Json> answer_token_request(const Json& request, client::Client& client, const std::string& server_dir,
                                  WallTime now, Random& random);

}  // namespace skerry::fleet
