#include "delivery/kustomize/allowance.h"

#include <algorithm>
#include <utility>

#include "delivery/kustomize/bad.h"

namespace skerry::kustomize {
namespace {

thread_local Allowance* current_allowance = nullptr;

}  // namespace

Allowance::Allowance(uint64_t bytes) : whole_(bytes), outer_(std::exchange(current_allowance, this)) {}
Allowance::~Allowance() { current_allowance = outer_; }

Status Allowance::borrow(uint64_t bytes) {
  if (!current_allowance) return {};
  current_allowance->exceeded_ |= bytes > current_allowance->whole_;
  if (current_allowance->exceeded_) return bad("the kustomization takes too much memory");
  return {};
}

uint64_t Allowance::limit() { return current_allowance ? current_allowance->whole_ : UINT64_MAX; }

Status Allowance::spend(uint64_t bytes) {
  return current_allowance ? borrow(current_allowance->spent_ += bytes) : Status();
}

Status Allowance::spend_on_growth(uint64_t weight_before, const Node& node) {
  return spend(std::max(weight_of(node), weight_before) - weight_before);
}

uint64_t weight_of(const Node& node, size_t depth) {
  if (depth > json::kMaxDepth) return UINT32_MAX;
  uint64_t bytes = sizeof(Node::Field) + node.value.size();
  for (const Node& item : node.items) bytes += weight_of(item, depth + 1);
  for (const Node::Field& field : node.fields) bytes += field.name.size() + weight_of(field.value, depth + 1);
  return bytes;
}

}  // namespace skerry::kustomize
