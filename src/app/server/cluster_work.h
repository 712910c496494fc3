// ClusterWork: what is done once in a cluster, by the server that leads: default objects, controllers, scheduler,
// add-ons.
//
// It begins and ends with the role that the store gives this server (store/store/store.h); the API goes on meanwhile.
// Threads: one that follows the role, while it changes. The work has executors of its own, so that it ends as a
// whole.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "control/apiserver/control_plane.h"
#include "control/controllers/manager.h"
#include "control/scheduler/profile.h"
#include "kube/api/catalog.h"
#include "kube/client/add_on.h"
#include "lib/base/clock.h"
#include "lib/base/executor.h"
#include "lib/base/random.h"
#include "lib/base/thread.h"
#include "store/store/store.h"

namespace skerry::app {

class ClusterWork {
 public:
  // Runs on each of several servers, whether it leads or not.
  struct Member : client::AddOn {
    // With true before the work begins, and with false after it has ended.
    virtual void set_leads(bool leads) = 0;
  };
  struct Parts {  // all outlive it
    store::Store& store;
    apiserver::ControlPlane& control_plane;
    const api::Catalog& catalog;
    const Clock& clock;
    Random& random;
    // Where others may have led: called before each beginning, which waits until it succeeds. May be empty.
    std::function<Status()> take_over{};
    std::shared_ptr<Member> member{};  // may be null
  };
  // All add-ons as one (add_ons.h).
  struct AllAddOns : client::AddOn {
    virtual bool ready() const = 0;
  };
  using MakeAddOns = std::function<std::unique_ptr<AllAddOns>(Executor& prompt)>;
  // Without profiles there is no scheduler.
  ClusterWork(const Parts& parts, controllers::ManagerOptions options,
              std::vector<scheduler::Profile> profiles = {scheduler::Profile()}, MakeAddOns add_ons = {});
  ~ClusterWork();  // stop()

  // Begins if this server leads, and follows the role from now on. The first may fail; where others may lead it is
  // tried again instead.
  Status start();
  void stop();

  // All below: any thread.
  bool works() const { return works_; }
  // The controllers have read everything, if they are here.
  bool ready() const;
  // The API servers have other addresses.
  void set_api_addresses(std::vector<std::string> addresses, std::string servers = "");
  std::string metrics() const;  // Prometheus text

 private:
  struct Work;
  void follow_role();
  Status agree_with_role();
  Status begin();
  void end();

  const Parts parts_;
  const std::vector<scheduler::Profile> profiles_;
  const MakeAddOns add_ons_;
  Mutex turn_;  // one change at a time
  std::atomic<bool> works_{false};
  std::atomic<bool> interrupted_{false};  // the lead was lost since the work began, be it for a moment
  Executor::TimerId again_ = 0;           // this and the next: the follower's
  std::string complaint_;
  mutable Mutex mutex_;  // guards both below
  controllers::ManagerOptions options_;
  std::unique_ptr<Work> work_;
  Executor follower_;
};

}  // namespace skerry::app
