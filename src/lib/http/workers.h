// Workers: threads for the requests of one server.
//
// While all are busy, waiting requests take turns, group by group and within a group party by party: a client that
// sends a thousand at once delays its own, and those of others by one. No group gets all threads, or its slow requests
// would stop everybody; only essential parties may exceed their share. A request that waits for something outside
// (lib/base/absence.h) does not count meanwhile.
//
// Which line a request belongs in may be known only once a thread has looked at it. It then moves there, and waits
// without a thread if it has to.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/absence.h"
#include "lib/base/executor.h"
#include "lib/base/fair_shares.h"
#include "lib/http/pressure.h"

namespace skerry::http {

class Workers {
 public:
  class Place;
  class KeptSeat;
  using Job = std::function<void(Place&)>;

  // `each`: what one group of parties may have of the threads, and in a line one party.
  Workers(size_t threads, size_t each, const Clock& clock)
      : threads_(threads), each_(each), pool_(threads + kMostAway, clock) {}

  // Any thread.
  void run(const Party& party, Job job);
  bool busy() const;
  // Whether a request of that line could begin now, without overtaking one of its party.
  bool has_room_in(const Line& line) const;
  // Finishes what runs, waits for the kept seats, and drops the rest.
  void stop();

  // Where a job that runs stands among the others.
  class Place final : public Workplace, public std::enable_shared_from_this<Place> {
   public:
    // Moves it to another line. kLater: it has to wait there; it returns, and is run again from its beginning when its
    // turn has come. Then, and whenever it is in that line already, the answer is kNow.
    Turn move(const Line& line);

   private:
    friend class Workers;
    Place(Workers& workers, std::string group, std::string party, std::shared_ptr<const Job> job)
        : workers_(workers), group_(std::move(group)), party_(std::move(party)), job_(std::move(job)) {}
    bool leave() override;
    void come_back() override;

    Workers& workers_;
    std::string group_, party_;
    const std::shared_ptr<const Job> job_;
    bool essential_ = false, in_line_ = false, is_kept_ = false;
    std::optional<FairShares::Share> away_{};
  };

  // Lets a job count as running after it has returned, without a thread. The job creates it, and then neither moves nor
  // waits for something outside. Any thread may destroy it.
  class KeptSeat {
   public:
    explicit KeptSeat(Place& place);
    ~KeptSeat();
    KeptSeat(const KeptSeat&) = delete;
    KeptSeat& operator=(const KeptSeat&) = delete;

    // The job then waits in its line again.
    void run_again_when_freed() { runs_again_ = true; }

   private:
    const std::shared_ptr<const Place> place_;
    bool runs_again_ = false;
  };

 private:
  struct Waiting {
    bool essential = false;
    std::shared_ptr<const Job> job;
  };
  // At the end of a job, however it ended: others may begin.
  struct Ended {
    Workers& workers;
    const Place& place;
    ~Ended();
  };
  // Takes the lock, and at its end starts the jobs that may run. They go to their threads after the lock is released,
  // so that none wakes up only to wait for it.
  struct Changing {
    explicit Changing(Workers& of) : workers(of), lock(of.mutex_) {}
    ~Changing();
    Workers& workers;
    std::unique_lock<std::mutex> lock;
  };
  struct Group {
    std::multimap<std::string, Waiting> waiting{};  // by party, in order of arrival; never empty between calls
    std::string last{};                             // who had the last turn
  };
  using Groups = std::map<std::string, Group>;
  struct Running {
    size_t all = 0;
    std::map<std::string, size_t> by_party{};
  };

  // As many requests as Kubernetes lets change something at the same time.
  static constexpr size_t kMostAway = 200;

  // With the lock held.
  std::vector<std::shared_ptr<Place>> start_what_may();
  Groups::iterator next_turn();
  // Whose turn it is in a group, and he may have one; else its end.
  std::multimap<std::string, Waiting>::iterator next_of(const std::string& name, Group& group);
  bool may_run(const std::string& group, const std::string& party, bool essential) const;
  void begin(const std::string& group, const std::string& party);
  void end(const std::string& group, const std::string& party);

  const size_t threads_, each_;
  FairShares away_{kMostAway};  // by group, in a line by party
  mutable std::mutex mutex_;    // guards all below but the pool
  Groups groups_;
  std::string last_;                        // which group had the last turn
  std::map<std::string, Running> running_;  // by group
  std::map<std::string, size_t> lines_;     // what each may have at once; as many as there have been
  size_t started_ = 0;                      // and not ended
  size_t kept_ = 0;                         // seats
  std::condition_variable none_kept_;
  Executor pool_;  // last: its threads use all above
};

}  // namespace skerry::http
