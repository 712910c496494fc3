#include "delivery/kustomize/shown.h"

#include <utility>

#include "delivery/kustomize/bad.h"

namespace skerry::kustomize {
namespace {

thread_local const bool* hide_when = nullptr;

}  // namespace

HiddenContents::HiddenContents(const bool& condition) : outer_(std::exchange(hide_when, &condition)) {}

HiddenContents::~HiddenContents() { hide_when = outer_; }

bool HiddenContents::is_active() { return hide_when != nullptr && *hide_when; }

std::string shown(const Node& node) {
  if (!HiddenContents::is_active()) return flow_yaml(node);
  const std::string kind = node.text({"kind"}), name = node.text({"metadata", "name"});
  if (!kind.empty() && !name.empty()) return kind + " " + name;
  return "(not shown, because the kustomization reads an encrypted file)";
}

Error wrong_kind(std::string_view expected, const Node& node) {
  return bad("wrong node kind: expected " + std::string(expected) + " but got " + std::string(kind_name(node)) +
             ": node contents:\n" + shown(node) + "\n");
}

}  // namespace skerry::kustomize
