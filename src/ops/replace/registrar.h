// Registrar: the server's part in swapping, and the administrator's. It has no state but two Secrets for each node
// (kube/api/estate.h), which go with the Node: its holding; and its seed, its newest deed and who asks for approval.
// The code itself is kept nowhere.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "kube/client/client.h"
#include "lib/base/clock.h"
#include "ops/replace/deed.h"
#include "ops/replace/secret_record.h"

namespace skerry::estate {

inline constexpr const char* kCheckOp = "check";

struct SiteSettings {
  milliseconds every{}, freeze{};
  int64_t room_bytes = 0;    // 0: by the keeper's disk
  bool is_new_code = false;  // It was just generated, so no host has a deed of it.
};

bool is_server_node(const api::Object& node);
// The key of this node's backups, or empty if the cluster does not have it.
Result<std::string> stored_seed(client::Client& client, const std::string& node);
Result<int64_t> stored_next_epoch(client::Client& client, const api::Object& node, WallTime now);
// The members of the backup group for which the node was last enabled, by name.
Result<Json> stored_members(client::Client& client, const std::string& node);

class Registrar {
 public:
  Registrar(client::Client& client, const Clock& clock, Random& random)
      : client_(client), clock_(clock), random_(random) {}

  // These nodes are a site from now on. With the code that they have, their deeds and estates stay as they are.
  Status enable(const std::vector<std::string>& nodes, const std::string& code, const SiteSettings& settings);
  Status disable(const std::string& node);
  // [{word, from, time}]
  Result<Json> who_asks(const std::string& node);
  // For an hour, the box that shows `word` is given the seed. Empty: the only one that asks. Which it is.
  Result<std::string> approve(const std::string& node, std::string word);

  // For api::estate::kServerPath. `mayJoin` and `from` in the question are the server's word.
  //   {name, secret}   of a box with a join token: {word}, and {seed} once that word is approved
  //   {statement: {op: take, password}}   of anybody: a later deed gets the node's name by `give_name`. {deed: the
  //   newest}
  //   {statement: {op: check}}   of a host with the recovery code: {nextEpoch}, or Conflict for a last copy
  using GiveName = std::function<Status(const std::string& node, const std::string& password)>;
  Result<Json> answer(const Json& question, const GiveName& give_name);

 private:
  Result<SecretRecord> record_of(const std::string& node);
  Result<Json> hear_request(const Json& question);
  Result<Json> check_takeover(const Deed& deed);

  client::Client& client_;
  const Clock& clock_;
  Random& random_;
};

}  // namespace skerry::estate
