// NodeNames: which machine a node's name belongs to: the first that joins with it, known by a password that it keeps.
//
// The cluster has a salted hash of that in the Secret kube-system/<name>.node-password.skerry; deleting it frees the
// name. The uid of that Secret is the machine's claim to the name. Its client certificates say it, and are good for as
// long as the Secret is there. Older versions' do not: they are good for a claim that was there when they were issued,
// and agents have them renewed when they start.
//
// An annotation there has the public key with which the machine is enrolled. The password goes on to count, for an
// agent that is set back to an older version: it lies on the same disk. Not so where a TPM seals the key.
//
// In a cluster taken over from k3s, the Secret <name>.node-password.k3s reserves a name until its first claim, which
// deletes that Secret.
#pragma once

#include <functional>
#include <string>

#include "control/registry/registry.h"
#include "kube/client/client.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/http/tls.h"

namespace skerry::apiserver {

class NodeNames {
 public:
  // The client is the server's own; both outlive this.
  NodeNames(client::Client& client, Random& random) : client_(client), random_(random) {}

  // Is this the password of the machine that has the name? Its claim; Forbidden if not, NotFound if nobody has it.
  Result<std::string> check(const std::string& name, const std::string& password) const;
  // Makes the name this machine's if it is free; Forbidden if another has it. `is_new` may refuse a machine that takes
  // a name for the first time.
  Result<std::string> claim(const std::string& name, const std::string& password,
                            const std::function<Status()>& is_new = nullptr);
  // Makes it this machine's whoever had it.
  Status take(const std::string& name, const std::string& password);

  struct Enrolled {
    std::string claim, key;  // the key is empty if the machine has only a password
  };
  Result<Enrolled> enrolled(const std::string& name) const;
  // For the machine that has this claim. An empty key: the one it has. What is sealed stays so.
  Status enrol(const std::string& name, const std::string& claim, const std::string& key, bool sealed);

 private:
  Result<std::string> create_claim(const std::string& name, const std::string& password,
                                   const std::function<Status()>& is_new);

  client::Client& client_;
  Random& random_;
};

// Does the name that a client certificate says still belong to whom it was issued? True where it is no node's. Asked
// with every request: one look at what is in memory, which is parsed only for an older version's certificate.
bool is_name_held(const registry::Registry& registry, const http::PeerCertificate& certificate);

}  // namespace skerry::apiserver
