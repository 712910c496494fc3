// Dispatcher: groups the alerts of one receiver, and decides when each group is due for a notification.
//
// It keeps what the receiver has been told, not a queue of messages, so its size does not depend on how long the
// receiver is down. It does no I/O and is not thread-safe.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "delivery/alerts/alert.h"
#include "kube/api/selector.h"

namespace skerry::alerts {

using LabelMap = std::map<std::string, std::string>;

struct Routing {
  std::set<std::string, std::less<>> alerts{};  // empty: all
  api::LabelSelector sites{};
  std::vector<std::string> group_by{};  // keys of Site labels, or "site" for the name
  // A change is sent after `group_wait`, but no sooner than `group_interval` after the group's last notification.
  milliseconds group_wait{0}, group_interval{0};
  milliseconds repeat_interval{0};  // zero: never
};

struct Notice {
  std::string subject{}, description{};
  WallTime started{};
  std::optional<WallTime> ended{};
  bool is_news = false;  // The receiver has not acknowledged this state.
};

struct Notification {
  LabelMap group{};  // with "alertname"
  std::vector<Notice> notices{};
};

class Dispatcher {
 public:
  // `firing` is all that fires now. Call it before due(), and again whenever either argument changes.
  void update(const Routing& routing, const Alerts& firing, WallTime now);

  // Returns the groups that are due, the least recently attempted first, so that a rejected one blocks no other.
  std::vector<LabelMap> due(WallTime now) const;
  std::optional<WallTime> next_due() const;
  // From now on, the receiver may know the group's alerts, so it will be told when they end.
  Notification begin_attempt(const LabelMap& group, WallTime now);
  // For a group that is due but has not been attempted. Its alerts are reported even if they end meanwhile.
  void postpone(const LabelMap& group);
  // Only directly after begin_attempt().
  void mark_delivered(const LabelMap& group, WallTime now);

  // The number of groups with a change that has not been delivered.
  size_t pending() const;
  std::optional<WallTime> started(const Alert& alert) const;

  // What the next leader needs, compressed. Alerts that were never attempted are left out.
  std::string encode() const;
  static Result<Dispatcher> decode(std::string_view bytes);
  bool has_unsaved_changes() const { return unsaved_; }
  void mark_saved() { unsaved_ = false; }

 private:
  enum class Told { kNothing, kAttempted, kFiring };
  struct Member {
    AlertPtr alert{};  // null after decode(), until update() finds it firing
    WallTime started{};
    std::optional<WallTime> ended{};
    Told told = Told::kNothing;
    bool is_current = false;  // used only within update()

    bool is_news() const { return ended || told != Told::kFiring; }
  };
  struct Group {
    std::map<std::string, Member> members{};
    std::optional<WallTime> changed{};  // the first change that has not been delivered
    WallTime attempted{}, delivered{};
  };

  LabelMap group_of(const Alert& alert) const;
  std::optional<WallTime> due_time(const LabelMap& labels, const Group& group) const;
  void end_missing_members(Group& group, WallTime now);

  Routing routing_;
  std::map<LabelMap, Group> groups_;
  bool unsaved_ = false;
};

// Returns a Prometheus label name for the key of a Site's label that differs from the labels that every alert has.
std::string label_name(std::string_view key);

}  // namespace skerry::alerts
