// Auditor: the audit log of an API server: what the policy wants told of a request goes to every outlet.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/audit/policy.h"
#include "kube/api/request.h"
#include "lib/base/clock.h"
#include "lib/os/outlet.h"

namespace skerry::audit {

class Record;

// Larger events come without their objects, as Kubernetes' do where truncating is on.
inline constexpr size_t kMostEventBytes = 1 << 20;

// A request as it comes.
struct Asked {
  auth::Attributes attributes;  // who asks, for what; nobody where he could not show who he is
  std::string id;               // which the answer has in its header, too
  std::string uri;              // "/api/v1/pods?limit=5"
  std::string user_agent;
  std::vector<std::string> source_ips;
  WallTime received;
};

class Auditor {
 public:
  Auditor(Policy policy, std::vector<std::unique_ptr<Outlet>> outlets, const Clock& clock)
      : policy_(std::move(policy)), outlets_(std::move(outlets)), clock_(clock) {}

  // Tells that it has come. Null: nothing is told of it.
  std::shared_ptr<Record> begin(Asked asked) const;
  // Of one whose credentials are wrong.
  void refused(Asked asked, const std::string& why) const;

  std::string metrics() const;  // Prometheus text

 private:
  friend class Record;
  void tell(std::string event) const;

  const Policy policy_;
  const std::vector<std::unique_ptr<Outlet>> outlets_;
  const Clock& clock_;
};

// What is told of one request while it is answered. By one thread at a time.
class Record : public std::enable_shared_from_this<Record> {
 public:
  Record(const Auditor& auditor, Wanted wanted, Asked asked);
  ~Record() { complete(); }
  Record(const Record&) = delete;
  Record& operator=(const Record&) = delete;

  const Wanted& wanted() const { return wanted_; }
  const std::string& id() const { return asked_.id; }

  void impersonates(const api::UserInfo& user);
  void annotate(const std::string& key, const std::string& value) { annotations_[key] = value; }
  void decided(const auth::Decision& decision);
  // The body, as a value. It also says which object is meant where the URL does not.
  void sent(const Json& body);
  void returned(std::string object) { response_ = std::move(object); }  // encoded
  void answered(int code);
  void answered(const Error& error);
  void panicked(const std::string& what);

  // An answer that may go on for long (a watch, a stream) has begun.
  void started(int code);
  // For who goes on answering: the request is complete once nobody has what this returns any more.
  std::shared_ptr<const void> hold();
  void complete();

 private:
  friend class Auditor;
  void tell(Stage stage);
  std::string text(Stage stage, WallTime now);

  const Auditor& auditor_;
  const Wanted wanted_;
  const Asked asked_;
  std::string name_, uid_, revision_;                       // of the object
  std::string impersonated_, status_, request_, response_;  // encoded; empty: none
  std::map<std::string, std::string> annotations_;
  std::weak_ptr<const void> held_;
  std::atomic<bool> done_{false};
};

}  // namespace skerry::audit
