// JoinCredentials: with what a machine may ask to be a node, and which node.
//
//   node:<secret>                  the cluster's permanent join secret
//   server:<secret>                that of servers, which counts for no more here
//   node:<id>.<secret>             a limited token, or a bootstrap token that k3s created for nodes
//   key.<name>:<proof>             a machine that has joined before, by the key it is enrolled with
//   (kube/auth/key_proof.h),
//                                  whatever became of its token and certificate; for its own name only
//   machine.<name>:<password>      likewise, of older versions and of one that has no key enrolled yet
//   a node's certificate           together with that password, for renewing it
//
// Thread-safe.
#pragma once

#include <string>

#include "control/apiserver/join_tokens.h"
#include "control/apiserver/node_names.h"
#include "kube/api/request.h"

namespace skerry::apiserver {

// Public keys, which a machine sends along; older versions send none.
struct KeysOfJoiner {
  std::string node_key{};
  bool sealed = false;
  std::string tls_key{};
};

class JoinCredentials {
 public:
  // `secret` empty: there is no permanent one. `own_node`: of the server's own process, which never joins; or empty.
  JoinCredentials(client::Client& client, std::string secret, std::string own_node, const Clock& clock, Random& random,
                  std::string server_secret = "")
      : secret_(std::move(secret)),
        server_secret_(std::move(server_secret)),
        own_node_(std::move(own_node)),
        clock_(clock),
        challenge_secret_(random.bytes(32)),
        tokens_(client, clock, random),
        names_(client, random) {}

  std::string challenge() const;
  // Who presents this; Unauthorized if it is nothing.
  Result<api::UserInfo> authenticate(const std::string& user, const std::string& secret) const;
  // May this user be that node? Takes the name and uses up the token where it is new. The claim to the name, which the
  // node's certificate has to say (node_names.h).
  Result<std::string> admit(const api::UserInfo& user, const std::string& node, const std::string& password,
                            const KeysOfJoiner& keys = {});

 private:
  Result<api::UserInfo> owner_of_key(const std::string& name, const std::string& proof) const;
  Result<std::string> admit_by_password(const api::UserInfo& user, const std::string& node,
                                        const std::string& password);

  const std::string secret_, server_secret_, own_node_;
  const Clock& clock_;
  const std::string challenge_secret_;
  JoinTokens tokens_;
  NodeNames names_;
};

}  // namespace skerry::apiserver
