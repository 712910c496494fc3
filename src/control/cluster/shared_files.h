// What all servers of a cluster have in common beside their store: authorities, the key of service accounts, tokens,
// the keys of encrypted Secrets, and some settings. A server that joins gets the files from any other, whichever store
// they share, for the servers' token and if its settings agree.
//
//   POST /v1-skerry/join-server  {"token", "version", "settings": {name: text}, "member"?: {"id", "name", "address",
//   "details"}}
//                                -> {"files": {name: content}}, or with "member" {"cluster": id}
//
// The token stands in the body as well: who is asking by other means, as by a certificate or in somebody's name, counts
// for nothing here.
#pragma once

#include <string>

#include "control/cluster/datastore.h"
#include "lib/json/json.h"

namespace skerry::app {

inline constexpr char kJoinServerPath[] = "/v1-skerry/join-server";

// Pure: Conflict, naming each that differs. What only one of them knows is of another version, and passes.
Status check_agreement(const SharedSettings& cluster, const Json& of_joiner);
// Short, and the same on servers whose files and settings agree. It tells nothing of them.
std::string shared_fingerprint(const ClusterOptions& options, const Layout& layout);

// ---- the server that is asked ----

// Forbidden unless it is `secret`, the servers'; empty where this one has its store alone.
Status check_token_of_joiner(const Json& body, const std::string& secret);
Result<Json> shared_files(const Layout& layout);

// ---- the one that joins ----

// Pins the authority, and asks; `member` may be null. A server that cannot be reached, or has no leader, is waited for
// a minute. The token is that of the settings, or the one that is kept.
Result<Json> ask_to_join(const DatastoreParts& parts, const std::string& url, const Json& member);
// Conflict, if this server has the authority of another cluster or settings that the files contradict.
Status check_shared_files(const DatastoreParts& parts, const Json& answer);
Status keep_shared_files(const Layout& layout, const Json& answer);
// All three, from the setting `server`; nothing if that is not given, or they are all here.
Status fetch_shared_files(const DatastoreParts& parts);
// False before this server has created or joined a cluster, even if a user has supplied CAs and service.key.
bool has_cluster_keys(const Layout& layout);

}  // namespace skerry::app
