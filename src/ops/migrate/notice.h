// How the first server leads the other hosts while neither k3s nor Skerry runs on it.
//
// It then answers on the API port itself, which is the one port that all hosts can reach. The others poll it, stop
// their pods, and confirm that with their kubelet's certificate. Pods with network volumes stop first on all nodes, as
// other nodes' pods may serve those volumes.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "lib/base/guarded.h"
#include "lib/http/client.h"
#include "lib/http/server.h"
#include "ops/migrate/record.h"

namespace skerry::migrate {

inline constexpr std::chrono::hours kTimeForOtherHosts{2};
// Until the migration is verified, a host stops its pods if no server has answered as Skerry for this long.
inline constexpr seconds kLease{30};
// A poll and the stop of Skerry with its pods end within this time.
inline constexpr seconds kTimeToStop{90};
// The lease of an agent may begin to run out only when that of another server has.
inline constexpr seconds kTimeToSelfFence = 2 * (kLease + kTimeToStop);

// What answers at the servers' addresses. Of several answers, the later one in this list counts.
// kCutOff is Skerry without a majority. It counts less than k3s, which may be running the site's pods.
enum class Answer { kNone, kBusy, kCutOff, kK3s, kSkerry, kUnmountNotice, kSwitchNotice, kRollbackNotice };

// After a restart, a server regains its majority only if the others start.
inline bool is_skerry(Answer answer) { return answer == Answer::kSkerry || answer == Answer::kCutOff; }

class NoticeServer {
 public:
  // `notice` is one of the notices, or kK3s, which ends a rollback: k3s itself may need the other servers first.
  static Result<std::unique_ptr<NoticeServer>> start(const Record& record, Answer notice, const Clock& clock);
  // Those of `nodes` that have not confirmed. It fails if one has reported an error.
  Result<std::vector<std::string>> missing(std::vector<std::string> nodes);

 private:
  Guarded<std::map<std::string, std::string>> reports_;  // by node
  std::unique_ptr<http::Server> server_;
};

class ServerPoller {
 public:
  static Result<ServerPoller> open(const Record& record, std::vector<std::string> urls);
  Answer poll();
  // The URLs at which Skerry or a notice has answered so far.
  const std::set<std::string>& migrated_urls() const { return migrated_urls_; }
  // Reports to the source of the last notice that this host has done what it asks, or else the error.
  Status report(const std::string& error);

 private:
  ServerPoller(std::vector<std::string> urls, std::string balancer_url, http::ClientTls tls)
      : urls_(std::move(urls)), balancer_url_(std::move(balancer_url)), tls_(std::move(tls)) {}

  std::vector<std::string> urls_;
  std::string balancer_url_;
  http::ClientTls tls_;
  std::set<std::string> migrated_urls_;
  std::string notice_url_;
  Answer notice_ = Answer::kNone;
};

// One poll. kNone if the credentials cannot be read.
Answer ask_servers(const Record& record, const std::vector<std::string>& urls);
inline Answer ask_servers(const Record& record) { return ask_servers(record, record.server_urls); }
// The first of `urls` at which k3s answers, whatever the others do. Empty if there is none.
std::string find_k3s(const Record& record, const std::vector<std::string>& urls);

}  // namespace skerry::migrate
