// Membership: this server as one of several, while it runs. It lets others join, answers `skerry member`, keeps what
// the others know of it true, tells those who were removed, and ends the process when it was removed itself.
#pragma once

#include <string>
#include <vector>

#include "control/cluster/datastore.h"
#include "control/cluster/member_start.h"
#include "lib/base/thread.h"
#include "lib/json/json.h"

namespace skerry::app {

inline constexpr char kMembersPath[] = "/v1-skerry/members";

// Pure: the member that a joiner takes the place of, as its disk was lost: the one with its name and its address. Null
// if there is none; Conflict if another has only one of them, or that one is `heard`.
Result<const raft::Member*> replaced_by(const raft::Member& joiner, const raft::Members& members,
                                        const std::vector<raft::MemberId>& heard);
// Pure: what an administrator should know of a cluster with these members; a sentence each.
std::vector<std::string> membership_warnings(const raft::Members& members);

class MemberSearch;

class Membership {
 public:
  Membership(const DatastoreParts& parts, OpenMember member);
  ~Membership();  // hands over, if it leads

  replica::ReplicatedStore& store() { return *member_.store; }
  raft::Node& node() const { return member_.store->node(); }
  peers::TlsTransport& transport() const { return *member_.transport; }

  void start_lan_discovery();  // at most once

  // All are thread-safe.
  // The others learn what own_member() says by now. Once the server's files are all there, and when they or its
  // addresses have changed; `node_ip` empty: as before.
  void describe(const std::string& node_ip = "");
  // "member" of a request to join (shared_files.h), which has been checked.
  Result<Json> admit(const Json& member);
  // Null: {"members": [...], "warnings": [...]} as this one knows them, with or without a majority.
  // {"action": "probe"}: the same, after waiting for a sign of life from each member (member_probe.h).
  // {"action": "remove" | "promote", "member": name or id}: the same afterwards.
  // {"action": "add-witness", "member": its address, "token": ...}: likewise.
  Result<Json> carry_out(const Json& body);
  std::string why_it_is_none() const;  // empty while it is a member
  Status health() const;
  std::string metrics() const;

 private:
  Json list() const;
  Json probe() const;
  void watch();
  void refuse_the_removed();
  void tell_of_itself();

  const ClusterOptions& options_;
  const Layout layout_;
  const Clock& clock_;
  const OpenMember member_;
  std::unique_ptr<MemberSearch> search_;

  Mutex mutex_;  // guards the four below
  ConditionVariable wake_;
  std::string node_ip_;
  raft::Member described_;  // no name before describe()
  bool stopping_ = false;
  Thread thread_;  // last: it uses all above
};

}  // namespace skerry::app
