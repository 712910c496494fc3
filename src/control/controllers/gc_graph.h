// GcGraph: who is owned by whom, as the caches have shown it. Only objects that have owners, or that wait for their
// dependents, are kept; owners are known by the uid their dependents name. It shares the caches' objects and copies
// nothing of them, so it must be told of every change of an object that it keeps.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/object.h"

namespace skerry::controllers {

inline constexpr std::string_view kForeground = "foregroundDeletion", kOrphan = "orphan";  // finalizers

struct GcNode {
  api::Gvr gvr;
  std::string ns, name, uid;
  std::vector<api::OwnerReference> owners;
  bool deleting = false;
  bool foreground = false;  // deleting, with finalizer foregroundDeletion
  bool orphan = false;      // deleting, with finalizer orphan

  bool is_blocked_by(const std::string& owner_uid) const;  // refers to it with blockOwnerDeletion
};

GcNode gc_node_of(const api::Gvr& gvr, const api::Object& object);

class GcGraph {
 public:
  // An object was added or changed; returns the uids that must be looked at.
  std::vector<std::string> put(const api::Gvr& gvr, const api::ObjectPtr& object);
  // An object is gone; likewise.
  std::vector<std::string> erase(const std::string& uid);
  // The deletion of an owner is remembered for as long as it has dependents.
  void note_deleted(const api::ObjectPtr& owner);
  // False also if the reference names another version or kind, or is not valid in the namespace `ns`.
  bool was_deleted(const api::OwnerReference& reference, const std::string& ns) const;

  // A copy, or nothing.
  std::optional<GcNode> find(const std::string& uid) const;
  // Known objects that refer to the uid.
  std::vector<GcNode> dependents(const std::string& uid) const;
  bool has_dependents(const std::string& uid) const { return dependents_.contains(uid); }
  size_t size() const { return nodes_.size(); }

 private:
  struct Entry {
    mutable api::ObjectPtr object;  // replaced by others with the same uid
    const api::Gvr* gvr;            // in kinds_
    mutable bool ending;            // in the foreground, or orphaning
  };
  struct ByUid {
    using is_transparent = void;
    static std::string_view uid(std::string_view text) { return text; }
    static std::string_view uid(const Entry& entry) { return entry.object->meta().uid; }
    static std::string_view uid(const Entry* entry) { return uid(*entry); }
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return uid(a) < uid(b);
    }
  };
  struct UidHash {
    using is_transparent = void;
    size_t operator()(const auto& a) const { return std::hash<std::string_view>()(ByUid::uid(a)); }
  };
  struct SameUid {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return ByUid::uid(a) == ByUid::uid(b); }
  };
  void unlink(const Entry& entry);
  void add_dependents(const std::string& uid, std::vector<std::string>& look) const;

  std::set<api::Gvr> kinds_;
  std::unordered_set<Entry, UidHash, SameUid> nodes_;
  std::unordered_map<std::string, std::set<const Entry*, ByUid>> dependents_;  // by the owner's uid
  std::unordered_map<std::string, api::ObjectPtr> deleted_;                    // by a key of dependents_
};

// What becomes of an object with owners, none of which is in doubt.
enum class OwnerState {
  kSolid,    // lives
  kAbsent,   // does not exist (or is another object of that name)
  kWaiting,  // is being deleted in the foreground
};
enum class GcVerdict {
  kKeep,              // every owner lives
  kDropReferences,    // some owner lives: references to the others go
  kDelete,            // no owner lives
  kDeleteForeground,  // the only owners wait for it, and it has dependents of its own
};
GcVerdict judge(const std::vector<OwnerState>& owners, bool has_dependents);

}  // namespace skerry::controllers
