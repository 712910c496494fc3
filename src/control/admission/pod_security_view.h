// For the checks of pod_security_*.cc: a pod as they look at it, and the phrases they speak in.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "control/admission/pod_security_checks.h"
#include "lib/base/strings.h"

namespace skerry::admission {

using Names = std::vector<std::string>;
using NameSet = std::set<std::string>;
using Finding = std::optional<SecurityViolation>;

inline bool one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), word) != words.end();
}

template <class List>
std::string quoted(const List& items) {
  std::string out;
  for (const std::string& item : items) out += (out.empty() ? "\"" : ", \"") + item + "\"";
  return out;
}

template <class List>
std::string plural(const List& items, const char* one, const char* many) {
  return items.size() == 1 ? one : many;
}

template <class List>
std::string containers(const List& names) {
  return plural(names, "container ", "containers ") + quoted(names);
}

// The pod as the checks look at it.
struct PodView {
  const Json& annotations;
  const Json& spec;
  const Json& context;           // spec.securityContext
  std::vector<const Json*> all;  // containers of every sort, in Kubernetes' order

  explicit PodView(const Json& pod)
      : annotations(json::object_or_empty(json::find(pod, {"metadata", "annotations"}))),
        spec(json::find(pod, "spec")),
        context(json::find(spec, "securityContext")) {
    for (const char* list : {"initContainers", "containers", "ephemeralContainers"})
      for (const Json& c : json::list_of(spec, list)) all.push_back(&c);
  }

  bool is_windows() const { return json::str(spec, {"os", "name"}) == "windows"; }
  bool has_own_users() const { return json::find(spec, "hostUsers") == false; }

  // Names of the containers whose securityContext is bad.
  template <class Bad>
  Names where(Bad bad) const {
    Names names;
    for (const Json* c : all)
      if (bad(json::find(*c, "securityContext"))) names.push_back(json::str(*c, "name"));
    return names;
  }
};

// "pod and container "a"": whoever set something bad; empty if nobody.
inline std::string setters(bool pod, const Names& names) {
  std::string out = pod ? "pod" : "";
  if (!names.empty()) out += (pod ? " and " : "") + containers(names);
  return out;
}

struct SecurityCheck {
  Finding (*find)(const PodView&, int minor);
  int since = 0;                                   // the first minor release that has it
  int replaced_since = SecurityStandard::kLatest;  // "restricted" has a stricter one from that release on
};

// In the order in which violations are told.
std::span<const SecurityCheck> baseline_checks();
std::span<const SecurityCheck> restricted_checks();  // on top of those of baseline

// Of both standards. With `required`, a good seccomp profile has to be set as well.
Finding proc_mount(const PodView& pod, int);
Finding seccomp_fields(const PodView& pod, bool required);

}  // namespace skerry::admission
