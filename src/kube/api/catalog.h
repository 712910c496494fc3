// Catalog: all resources the server knows, built-in and added at run time. Thread-safe.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <vector>

#include "kube/api/resource.h"
#include "lib/base/guarded.h"

namespace skerry::api {

class Catalog {
 public:
  Catalog() = default;  // knows the built-in rows

  // Null if there is none.
  ResourcePtr find(std::string_view group, std::string_view version, std::string_view plural) const;
  ResourcePtr find(const Gvr& gvr) const { return find(gvr.group, gvr.version, gvr.resource); }
  ResourcePtr find_kind(std::string_view group, std::string_view version, std::string_view kind) const;
  // "apps/v1", "Deployment".
  ResourcePtr find_kind(std::string_view api_version, std::string_view kind) const;
  // A group's resource in its preferred version; a custom one as find_custom() says.
  ResourcePtr find_any_version(std::string_view group, std::string_view plural) const;

  // The same among rows added at run time alone: in the version in which the objects are kept, so that nobody has to
  // convert them; where that is not served, in the preferred one.
  ResourcePtr find_custom(std::string_view group, std::string_view plural) const;

  // Every row; built-in ones first, in Kubernetes' order.
  std::vector<ResourcePtr> all() const;
  std::vector<ResourcePtr> of(std::string_view group, std::string_view version) const;
  // Groups in the order of /apis ("" for core is not among them), and a group's versions, preferred one first.
  std::vector<std::string> groups() const;
  std::vector<std::string> versions(std::string_view group) const;

  // One row for each collection of stored objects: kinds with several versions once, in that of find_custom().
  std::vector<ResourcePtr> collections() const;

  // Rows at run time: these are all of the group and plural from now on, none if empty. False, and nothing done, if
  // one of them has another plural or is_built_in().
  bool set_custom(std::string_view group, std::string_view plural, const std::vector<ResourcePtr>& rows);
  // `changed` is called after each set_custom(), by its thread, and must not block nor change the catalog. Null: what
  // `follower` gave before is not called any more, nor is still being called.
  using Changed = std::function<void(std::string_view group, std::string_view plural)>;
  void on_change(const void* follower, Changed changed) const;

  // The built-in rows themselves.
  static std::span<const Resource> builtin();
  // Has the group a built-in kind of that plural or kind, in any version? Versions share their stored objects, so a
  // custom kind by that name would be the built-in one, without its rules.
  static bool is_built_in(std::string_view group, std::string_view plural, std::string_view kind);

 private:
  mutable std::shared_mutex mutex_;  // guards custom_
  // By group, plural and version; the keys are the row's own texts.
  std::map<std::array<std::string_view, 3>, ResourcePtr> custom_;
  mutable Guarded<std::map<const void*, Changed>> followers_;
};

// Is version `a` preferred to `b`? v2 to v1 to v1beta1 to v1alpha1, and those to any other name.
bool is_preferred_version(std::string_view a, std::string_view b);

// "apps/v1" -> {"apps", "v1"}; "v1" -> {"", "v1"}.
std::pair<std::string_view, std::string_view> split_api_version(std::string_view api_version);

}  // namespace skerry::api
