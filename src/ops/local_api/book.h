// What stands in a node's book (kube/api/on_site.h). Pure; all of it may come from a hostile node.
//
//   data.changes       the node: what was changed there and is not closed yet
//   data.ledger        the server: its own copy of those, each with what became of it
//   binaryData.known   the server: the workloads of the node's pods, and who may do what with them; gzip
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "kube/api/gvr.h"
#include "kube/api/resource.h"
#include "lib/base/result.h"
#include "ops/local_api/fields.h"

namespace skerry::onsite {

inline constexpr size_t kMostChanges = 100;  // that are open

// Pending: nobody who may has made it. Merged: the cluster has it, and Done: its own pods have taken over.
enum class State { kUnheard, kPending, kConflict, kMerged, kDone, kDiscarded };
const char* state_name(State state);

// What one command did to one object.
struct Change {
  Json said;  // what is signed; the next block is read from it

  std::string book;    // its uid, and
  int64_t number = 0;  // a number that only grows there: a signature is good once
  api::Gvr gvr;
  std::string ns, name, uid, by;
  Fields fields;
  std::string pod, pod_uid;  // not empty: this pod was deleted; the object is its workload, or itself

  std::string at;                      // by the node's clock
  std::string certificate, signature;  // empty: root did it
  bool unlimited = false;              // by root or a master; only the node believes it

  // The server's.
  int64_t id = 0;
  State state = State::kUnheard;
  std::string why;
  bool first_use = false;  // of its number
  int64_t merged_s = 0;    // Unix seconds

  void say();  // fills `said`
  std::string digest() const;
  bool is_waiting() const { return state == State::kUnheard || state == State::kPending; }
  bool is_closed() const { return state == State::kDone || state == State::kDiscarded; }
  std::string text() const;  // "deployments/web by ann at 2026-...: .spec.replicas: 2 -> 3"
};
using Changes = std::vector<Change>;

// As the node writes them. What cannot be read, or is of a later version, is left out.
Changes read_changes(const std::string& text);
std::string write_changes(const Changes& changes);

struct Ledger {
  int64_t through = 0;  // the highest number that was used
  int64_t last_id = 0;
  Changes changes;

  static Ledger of(const Json& book);
  void write_to(Json& book) const;
  const Change* find(const Change& change) const;
  // Takes in what is new among the node's, as far as there is room, and forgets old ones that are closed.
  void take_in(const Changes& of_node, const std::string& book_uid);
};

// {"authorities": PEM, "grants": [...] (rights.h), "objects": [...]}; null where there is none.
Json known_in(const Json& book);
std::string pack_known(const Json& known);

// Deployments, DaemonSets, StatefulSets.
bool is_workload(const api::Gvr& gvr);
const api::Resource& row_of(const api::Gvr& gvr);  // of a built-in kind
api::MergeType type_of(const api::Gvr& gvr);
api::Gvr gvr_of_kind(const std::string& kind);  // of the group apps

}  // namespace skerry::onsite
