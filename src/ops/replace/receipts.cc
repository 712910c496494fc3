#include "ops/replace/receipts.h"

#include <algorithm>
#include <utility>

#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "ops/replace/chunks.h"
#include "ops/replace/peer_guard.h"
#include "ops/replace/shelf.h"

namespace skerry::estate {
namespace {

constexpr seconds kReceiptTimeout{10};       // The node waits a minute for a commit, which makes four requests.
constexpr int kTriesBeforeCommit = 6;        // A slow peer gets as long as for the other requests of a backup.
constexpr size_t kMostListedReceipts = 256;  // An earlier release can leave one behind at each restart.

std::string receipt_id(int64_t serial) {
  std::string id = std::string(kReceiptPrefix) + std::to_string(serial);
  id.resize(kIdLetters, '-');
  return id;
}

}  // namespace

int64_t Receipts::issued_serial(const std::string& node) const {
  return parse_int(os::read_file(path_of(node)).value_or("")).value_or(0);
}

Receipts::NodeState& Receipts::state_of(const std::string& node) {
  const std::lock_guard held(mutex_);
  return nodes_[node];
}

std::string Receipts::expected_id(const std::string& node) const {
  const auto head = Statement::read(Shelf(dir_ + "/" + node).head().value_or(""));
  const int64_t issued = issued_serial(node), serial = head ? json::integer(head->says, "serial") : 1;
  // Until a commit is complete, the receipt is ahead of the head.
  if (issued >= serial) return receipt_id(issued);
  return head && !is_unguarded(*head) ? receipt_id(serial) : "";
}

std::string Receipts::held_for(const std::string& peer) const {
  const std::string ids = join(Shelf(dir_ + "/" + peer).receipts(), "");
  return ids.substr(ids.size() - std::min(ids.size(), kMostListedReceipts * kIdLetters));
}

Status Receipts::check(const Holding& self, const Neighbour& node) {
  const std::lock_guard held(state_of(node.name).mutex);
  return send_(self, node, "get", expected_id(node.name));
}

Status Receipts::issue(const Holding& self, const Neighbour& node, const Statement& head) {
  NodeState& state = state_of(node.name);
  const std::lock_guard held(state.mutex);
  state.has_restarted = false;
  const int64_t serial = json::integer(head.says, "serial"), previous = issued_serial(node.name);
  TRY(send_(self, node, "put", receipt_id(serial)));
  TRY(os::write_file_atomic(path_of(node.name), std::to_string(serial), 0600));
  const bool has_had_commit = std::exchange(state.has_had_commit, false);
  if (previous == serial) return {};
  (void)send_(self, node, "forget", receipt_id(previous));
  if (has_had_commit) return {};
  const Status found = send_(self, node, "get", receipt_id(previous));
  state.has_restarted = found || is_unanswered(found);
  return {};
}

bool Receipts::has_noticed_restart(const std::string& node) {
  NodeState& state = state_of(node);
  const std::lock_guard held(state.mutex);
  return state.has_restarted;
}

void Receipts::withdraw(const std::string& node) const {
  if (os::exists(path_of(node))) (void)os::remove_file(path_of(node));
}

Status Receipts::commit_to(const Holding& self, const Neighbour& node, int64_t serial,
                           const std::function<Status(const std::string& id)>& commit) {
  NodeState& state = state_of(node.name);
  const std::lock_guard held(state.mutex);
  const std::string id = expected_id(node.name);
  Status found = id.empty() ? Status() : send_(self, node, "get", id);
  for (int tries = 1; tries < kTriesBeforeCommit && !found && found.error().is(Reason::kTimeout); ++tries)
    found = send_(self, node, "get", id);
  if (is_unanswered(found)) return found.error();
  const Shelf shelf(dir_ + "/" + node.name);
  (void)shelf.add_receipt(receipt_id(serial));  // A failing disk needs its backup most.
  state.has_had_commit = true;
  TRY(commit(found ? id : ""));
  shelf.remove_receipts_except(receipt_id(serial));
  return {};
}

bool is_unanswered(const Status& request) {
  return !request && (request.error().is(Reason::kServiceUnavailable) || request.error().is(Reason::kTimeout));
}

Status send_receipt_request(Caller& caller, const Holding& self, const Neighbour& node, const char* op,
                            const std::string& id) {
  const std::string payload = std::string_view(op) == "forget" ? id : "";
  TRY(caller.call_member(self, node, op, {{"id", id}, {"vital", true}}, payload, kReceiptTimeout));
  return {};
}

}  // namespace skerry::estate
