// User: somebody with kubectl, far from the server. He writes, watches, and keeps a record of what he was told.
#pragma once

#include <string>
#include <vector>

#include "checks.h"
#include "kube/api/gvr.h"
#include "kube/client/remote_client.h"
#include "lib/base/clock.h"
#include "network.h"

namespace skerry::sim {

// Of all users.
struct History {
  std::vector<Write> writes;
  std::vector<Read> reads;
  std::vector<Hearing> hearings;
  // Of what nobody watches: custom objects (a key is the name and the uid of the definition, as a new one knows nothing
  // of the last one's), and the fields of kShared.
  std::vector<Write> other_writes;
  std::vector<Read> other_reads;
};

class User {
 public:
  // `way`: how he gets to the server, as its administrator.
  User(const std::string& name, const std::string& address, const client::RemoteOptions& way, History& history);

  // Each is a thread of his until stop() is called; done() tells when all have ended.
  void write_values(const std::string& key);  // one ConfigMap
  void read_values(std::vector<std::string> keys);
  void run_application(const std::string& name);  // a Deployment and its Service
  void run_daemons(const std::string& name);      // a DaemonSet
  void run_set(const std::string& name);          // a StatefulSet
  void run_jobs(const std::string& name);         // one Job after the other
  void run_by_calendar(const std::string& name);  // a CronJob
  void define_things();                           // a custom kind: made, changed, deleted
  void write_things(const std::string& name);     // one object of that kind
  void change_nodes();                            // labels and autonomy of kFickleNode
  void run_writer();                              // kWriter
  // What several do at the same time, each of them several things at once.
  void fill();                                 // ConfigMaps where a quota limits them
  void claim_volumes();                        // more claims than volumes, which are freed for the next
  void evict();                                // pods that a budget guards
  void apply_field(const std::string& field);  // of kShared, each as a manager of his own
  // Goes on until the end.
  void watch_values();

  void stop() {
    stopping_ = true;
    wake(&stopping_);
  }
  bool done() const { return threads_ == 0; }
  const std::string& name() const { return process_.name; }
  Wire& wire() { return wire_; }

 private:
  void begin(std::function<void()> work);
  void meanwhile(std::function<void()> work);  // once
  void pause(Time longest);
  Result<api::ObjectPtr> read(const std::string& key);
  std::string definition_now();  // its uid, if objects of it can be written

  Wire wire_;
  Process& process_;
  const SystemClock clock_;
  client::RemoteClient uplink_;
  History& history_;
  bool stopping_ = false;
  int threads_ = 0;
  Time works_from_ = 0, rests_from_ = 0;
};

inline constexpr const char* kNamespace = "default";
// Of applications and daemons: theirs, their pods' and their Service's.
inline constexpr const char* kLabel = "app";

// There is a quota for ConfigMaps.
inline constexpr const char* kLimitedNamespace = "limited";
inline constexpr size_t kMostLimited = 5;
// A Deployment that one pod may leave at a time.
inline constexpr const char* kGuarded = "guarded";
inline constexpr size_t kLeastGuarded = 2;
// A Deployment of one pod with skerry.io/autonomy, its claim, and a volume that all nodes reach and only one may write.
inline constexpr const char* kWriter = "writer";
inline constexpr const char* kFickleNode = "node-0";
const char* some_autonomy();  // a value for that annotation
// A ConfigMap.
inline constexpr const char* kShared = "shared";

// The custom kind. Its objects have a colour by default, if the definition says so at the time.
extern const api::Gvr kThings;
inline constexpr const char* kThingsName = "things.sim.example.com";
bool have_colour(const Json& definition);

}  // namespace skerry::sim
