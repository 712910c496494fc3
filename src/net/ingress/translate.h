// From Ingresses to the table, and whose their hosts are. Pure.
#pragma once

#include "kube/api/ingress.h"
#include "net/ingress/references.h"
#include "net/ingress/table.h"

namespace skerry::ingress {

// For a Warning event.
struct Remark {
  std::string ingress;  // "namespace/name"
  std::string reason, message;
  auto operator<=>(const Remark&) const = default;
};

// Those of the charter's classes, the oldest first: the order in which they are heard below.
std::vector<Json> served_ingresses(const std::vector<api::ObjectPtr>& ingresses, const api::IngressCharter& charter);
std::string key_of(const Json& ingress);

std::set<std::string> own_classes(const std::vector<api::ObjectPtr>& ingress_classes);

// A host stays with its namespace for as long as that names it. Age alone would not do: an old Ingress can be edited.
using Owners = std::map<std::string, std::string>;
// What is `spoken_for` (by Gateways) is not given to another namespace.
Owners grant_hosts(const std::vector<Json>& ingresses, const Owners& before, const Owners& spoken_for = {});

// What one Ingress has named, so that it can be told what is missing.
struct Needs {
  std::string ingress{};  // empty: a guest of the entrance
  std::set<TargetId> targets{};
  std::set<std::string> certificates{};
  std::string passwords{};
  std::string authorities{};
};

struct Translation {
  Table table{};
  std::vector<Needs> needs{};
  std::set<Remark> remarks{};
  std::map<std::string, std::string> authorities{};  // for the Setup, where they are in no Secret
};
Translation translate(const std::vector<Json>& ingresses, const Owners& owners, References& references);
Translation translate(const std::vector<Json>& ingresses, const Owners& owners);  // as if nothing else existed

}  // namespace skerry::ingress
