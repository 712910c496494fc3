// Keeper: what a box answers its neighbours (calls.h), and what it knows of them: the newest deed of each, where it is,
// and its estate. Only members of the box's own site are heard, and of each only the holder of the newest deed.
//
// Thread-safe; one call at a time is at work.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/machine_choice.h"
#include "lib/base/thread.h"
#include "ops/replace/holding.h"
#include "ops/replace/peer_guard.h"
#include "ops/replace/receipts.h"
#include "ops/replace/restore_points.h"
#include "ops/replace/shelf.h"

namespace skerry::estate {

// By which two boxes know that they mean the same generation.
std::string generation_of(const Deed& deed, int64_t serial);

class Keeper {
 public:
  struct Parts {  // none may call the keeper
    std::string dir;
    std::function<std::string(const std::string& node)> listed_address;  // what the mirror says
    // Pods' packets for a node that is listed at one address are to go to another.
    std::function<void(const std::string& node, const std::string& listed, const std::string& now)> moved;
    std::function<void()> greeted;  // a neighbour has said hello
    const Clock& clock;
    Receipts::Send send_receipt_request;
  };
  Keeper(Parts parts, Holding holding);

  Holding holding() const;
  void set_holding(Holding holding);  // forgets those who are members no more
  // What this box says of itself in a hello: address, port, serial.
  void set_whereabouts(Json whereabouts);

  std::string who(const std::string& nonce);
  Result<std::string> answer(std::string_view question);

  Json hello_for(const std::string& member);
  // Takes in a member's hello, or its answer to one. Gone: another box has taken its place.
  Status meet(const Statement& hello);
  void lose(const std::string& member);  // it has not answered
  void has_given(const std::string& member, std::string generation);
  struct Seen {
    std::string url;
    bool answers = false;
    std::string kept;  // the generation of this box's estate that it has
    int64_t hello_serial = 0;
  };
  Seen seen(const std::string& member);
  // Whether the member has committed an unguarded generation since it was given one. It then needs another, so that
  // its greeting shows if older files are copied over its data directory, which leaves the receipt in place.
  bool needs_new_generation(const std::string& member);
  Receipts& receipts() { return receipts_; }
  // For the generations that this peer has accepted while it ran an earlier release.
  void issue_missing_receipts();
  // The entries of the generations that this peer has set aside, after it has dropped the one with that number.
  Json set_aside(const std::string& discarded);
  // Likewise for restore points. It also drops those that have expired, or that take space on a nearly full disk.
  std::vector<Json> restore_points(const std::string& discarded);
  // That member reports a volume that it could not copy.
  void note_missing_volume(const std::string& name);

 private:
  struct Member {
    Json note;  // deed, serial, address, port, listed
    Shelf shelf;
    PeerGuard guard;
    RestorePoints restore_points;
    MachineChoice machines{};
    bool answers = false;
    std::string kept{};
    int64_t hello_serial = 0;  // It changes when the member restarts.
    std::optional<uint64_t> bytes_at_restart{};
    bool has_committed_unguarded = false, may_lack_receipt = false, was_offered_to_heir = false;
    // Since the last commit. The greeting of a node with a slow clock can hide a restart.
    bool may_have_restarted = false;
    int64_t old_hello_serial = 0;
    int postponed_commits = 0;
  };
  Member& member(const std::string& name);
  Result<Member*> admit(const Deed& deed);
  Status note_restart(const Statement& hello, Member& from) const;
  Status commit(const Statement& asked, Member& from);
  // Returns whether it has issued a receipt.
  Result<bool> guard_commit(const Result<Statement>& before, const Statement& head, std::string_view ids, Member& from);
  static Status keep_restore_point(const Statement& before, std::string_view ids, const Member& from);
  Status guard_upgrade(const Statement& before, const Statement& head, const Statement& asked,
                       const Member& from) const;
  bool is_disk_full() const;
  void free_disk_space() const;
  Result<uint64_t> room() const;
  Neighbour endpoint_of(const std::string& name);
  std::string commit_note_path(const Deed& deed) const { return parts_.dir + "/kept/" + deed.name + "/commit.json"; }
  Status refuse_clone(const Statement& hello, Member& from) const;
  Status take_in(const Statement& hello, Member& from);
  Json hello_locked(Member& to);
  Result<std::string> serve(const Statement& asked, Member& from, Json& says);

  const Parts parts_;
  Receipts receipts_;
  mutable Mutex mutex_;  // guards all below
  Holding holding_;
  Json whereabouts_;
  MonoTime restore_points_aged_ = parts_.clock.mono();
  std::map<std::string, Member> members_;
};

}  // namespace skerry::estate
