// Primary: writes to the local copy and to all others, for one term.
//
// A write returns once it is in the local page cache and queued for the others. A flush completes once every required
// copy has caught up and has made all earlier writes durable. The required copies are those that the record lists as in
// sync, and those that this primary may have proposed to add.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lib/base/clock.h"
#include "node/replication/catch_up.h"
#include "node/replication/generations.h"
#include "node/replication/heartbeats.h"
#include "node/replication/record_changes.h"
#include "node/replication/scrub.h"

namespace skerry::replication {

// The copies other than that of `node` which can be connected to.
std::vector<Copy> other_copies(const Record& record, const std::string& node);

class Primary final : private CurrentCopies {
 public:
  Primary(std::string node, LocalCopy& copy, Links& links, const Heartbeats& heartbeats, const Clock& clock);
  ~Primary() override;
  Primary(const Primary&) = delete;
  Primary& operator=(const Primary&) = delete;

  uint64_t term() const { return term_; }
  std::set<std::string> required() const;
  struct Rejection {
    uint64_t term;
    bool is_by_history;  // That copy sets itself aside if it is dropped.
  };
  // Why another copy has rejected this primary.
  std::optional<Rejection> rejection() const { return rejection_; }
  PeerChanges peer_changes() const;

  // Pods may use the volume from now on, so another copy's data counts only once that has caught up.
  void begin_serving();
  // kWaiting: try again later, as the range is being repaired or this copy has failed.
  enum class Read { kDone, kWaiting, kDamaged };
  Read read(uint64_t offset, size_t length, std::string& out);
  void scrub_now() { scrub_.schedule({}); }

  // False while a connection has a backlog.
  bool accepts_writes() const;
  Status write(uint64_t offset, std::string_view bytes);
  Status zero(uint64_t offset, uint64_t length);
  Status grow(uint64_t size);
  // Starts a flush and returns its number. It has completed once flushed() is not lower.
  uint64_t flush();
  uint64_t flushed() { return generations_.flushed(); }
  void set_periodic_steps(bool is_periodic) { generations_.set_periodic_steps(is_periodic); }
  void checkpoint_soon() { checkpoint_due_ = clock_.mono(); }
  // The questions of copies that are being removed. The record may still call a dead copy in sync, so each is answered
  // only after a flush that began later.
  void set_questions(const std::vector<std::string>& questions);
  std::map<std::string, bool> answers() const;

  // Follows the record and the time. `attached`: a copy may join only if it has granted the lease.
  void tick(bool attached);
  // Continues catching up, after connections may have drained.
  void advance();
  // Returns false if the connection is not one of this primary's.
  bool on_message(LinkId link, const Message& message);
  void on_closed(LinkId link);

 private:
  enum class Phase { kDisconnected, kGreeting, kCatchingUp, kCurrent };
  struct Peer {
    Copy copy;
    MonoTime added_at, behind_since, progress_at{}, connect_at{};
    Phase phase = Phase::kDisconnected;
    LinkId link = 0;
    std::optional<CatchUp> catch_up{};
    uint64_t first_flush = 0, last_flushed = 0;                     // Of the flushes since it became current.
    bool was_in_sync = false;                                       // At some time since this primary began.
    bool was_dropped = false;                                       // Since it was last current and in sync.
    bool has_flushed_writes = false, has_current_protocol = false;  // According to its kWelcome.
  };
  struct Checkpoint {
    Era era;
    uint64_t flush;
  };

  uint64_t last_flush() const override { return last_flush_; }
  uint64_t durable() override;
  uint64_t flush_history() override;
  uint64_t flush_step(std::string_view step) override;
  bool all_keep_history() const override;
  std::string unique_seed() const override;

  void follow_record();
  void tend(Peer& peer, bool attached);
  bool has_peer(Phase phase) const;
  bool is_silent(const Peer& peer) const;
  void disconnect(Peer& peer);
  Status handle(Peer& peer, const Message& message);
  Status begin_catch_up(Peer& peer, Message welcome);
  void forward(const Message& message);
  Status prepare_change(uint64_t offset, uint64_t length);
  void send_flush(std::string_view step);
  uint64_t start_flush();
  void continue_checkpoint();
  void send_history(const Peer& peer);
  Currency currency_of(const Peer& peer) const;
  void continue_verifying();
  void discount_time_since(MonoTime began);

  const std::string node_;
  LocalCopy& copy_;
  Links& links_;
  const Heartbeats& heartbeats_;
  const Clock& clock_;
  const uint64_t term_;
  Era era_;
  std::map<std::string, Peer> peers_;  // By node.
  std::map<std::string, uint64_t> question_flushes_;
  bool needs_flush_ = true;
  uint64_t last_flush_ = 0, repair_flush_ = 0, flushed_here_ = 0, durable_ = 0;
  std::optional<MonoTime> checkpoint_due_;
  std::optional<Checkpoint> checkpoint_;  // It waits for its flush.
  std::optional<Rejection> rejection_;
  bool has_new_writes_ = false;  // Since the last flush().
  bool has_served_ = false, was_damaged_ = false;
  Generations generations_{copy_, *this};
  Verifier verifier_{copy_, links_};
  Scrub scrub_{copy_, verifier_, clock_};
};

}  // namespace skerry::replication
