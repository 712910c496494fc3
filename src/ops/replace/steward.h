// Steward: a node's part in swapping. It fetches the node's holding, greets the other boxes of its site, leaves its
// estate with two of them, keeps theirs, and notices when this box has been replaced.
//
// Until the Node has the annotation api::estate::kEnabled it is a handler of the mirror and nothing else. Then it has
// one thread, which looks each `every` whether anything has changed, and if not only verifies the backup. Neighbours
// are greeted at a start, at a change of address and once an hour; while they do not answer or the server is away, each
// ten seconds.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "lib/http/server.h"
#include "node/agent/agent.h"
#include "ops/replace/inventory.h"
#include "ops/replace/keeper.h"
#include "ops/replace/overwrite_guard.h"
#include "ops/replace/verifier.h"

namespace skerry::estate {

class Steward {
 public:
  struct Parts {  // all outlive stop()
    std::string node_name, data_dir;
    uint16_t port;   // of the node's endpoint
    bool on_server;  // its backup holds only its replicated volumes
    agent::Agent& agent;
    client::Client& uplink;
    const Clock& clock;
    std::function<bool()> in_touch;     // with the server, which takes this box for the node
    std::function<void()> replaced;     // it is noted (holding.h): the node has to end
    std::function<bool()> is_disputed;  // Another live machine is this node. It may wait for the server.
  };
  explicit Steward(Parts parts);  // before the agent starts
  ~Steward() { stop(); }
  void start();  // after it has
  void stop();

  // For api::estate::kNodePath. Any thread.
  Result<std::string> answer(const http::Request& request);
  bool is_enabled() const { return keeper() != nullptr; }

 private:
  std::shared_ptr<Keeper> keeper() const;
  void make_keeper(Holding holding);
  void wake();
  void run();
  Status annotate_as_enabled(const Holding& holding);
  Status follow_server();
  void note_duplicate();
  void greet(Keeper& keeper, const Holding& holding);
  Status greet(Keeper& keeper, const Holding& holding, const Neighbour& member);
  Status deposit(Keeper& keeper, const Holding& holding);
  bool has_unrestored_backup();
  bool share_pod(const std::string& ns, const std::string& claim, const std::string& other) const;
  VolumeAccess volume_access();
  Status examine_peer(Keeper& keeper, OverwriteGuard& guard, const Neighbour& peer);
  Json next_head(const Deposit& deposit, const Json& parts);
  void verify(Keeper& keeper, const Holding& holding);
  Json next_whereabouts();
  Status save_ledger();
  void announce_restore_points(Keeper& keeper, const Holding& holding);
  Json find_faults(const Status& deposited, Keeper& keeper, const Holding& holding);
  void record_state(const Json& faults, const Status& deposited, const Holding& holding);
  void tell(const Holding& holding);
  void report_stall();
  bool note_peer_restarts(Keeper& keeper, const Holding& holding);
  std::string listed_address(const std::string& node);
  std::string own_annotation(const char* key);

  const Parts parts_;
  const std::string dir_;
  std::unique_ptr<Caller> caller_;  // It is set once, before there is a keeper.
  // The thread's.
  Inventory inventory_;
  Verifier verifier_;
  bool needs_repair_ = false;
  Json ledger_;  // serial, address; generation, time, keepers, parts; state, faults; and see overwrite_guard.h
  std::string run_, peers_of_run_;  // See lineage.h.
  MonoTime greeted_all_{}, greeted_some_{}, told_{}, recorded_{};
  Json told_patch_, recorded_causes_;
  std::vector<std::string> unverified_;     // Peers that were too slow at the last verification.
  std::map<std::string, MonoTime> failed_;  // keepers that had to be left out of a deposit
  std::map<std::string, int64_t> hello_serials_;
  std::optional<std::string> known_duplicate_;
  std::set<std::string> announced_restore_points_;

  mutable Mutex mutex_;  // guards all below
  ConditionVariable changed_;
  std::shared_ptr<Keeper> keeper_;
  bool started_ = false, woken_ = false, stopped_ = false;
  Thread thread_;
};

// Before any pod starts. Asks the neighbours whether this box has an heir, and notes it if so: Forbidden, then and from
// then on. Returns at once for a box without a holding.
Status check_for_heir(const std::string& dir);

// Shows the server this box's deed. An heir's makes `password` that of the node, so that it can enrol. Forbidden where
// the server knows a later one, which is noted. Nothing happens for a box without a holding.
Status show_deed(const std::string& dir, http::Client& client, const std::string& server_url,
                 const std::string& password);
Result<Json> ask_registrar(http::Client& client, const std::string& server_url, const Json& question,
                           milliseconds timeout = seconds(20));

}  // namespace skerry::estate
