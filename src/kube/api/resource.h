// Resource: one row of the API, which leads to everything that is known about a kind: names, verbs, subresources,
// schema, defaults, rules, columns. Whoever handles a request finds its row once and looks nothing up after that.
//
// Built-in rows are constant data, described in embedded/api/resources.txt; a CustomResourceDefinition makes rows at
// run time (custom_kind.h) that travel the same road.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "kube/api/gvr.h"
#include "kube/api/request.h"
#include "kube/api/schema.h"

namespace skerry::api {

// Bits 1 << Verb.
using VerbMask = uint16_t;
constexpr VerbMask verb_bit(Verb verb) { return static_cast<VerbMask>(1u << static_cast<unsigned>(verb)); }

class FieldErrors;
struct CustomKind;  // custom_kind.h
struct Table;       // table_rows.h

// What the registry does with a kind's objects beyond the general rules; bits.
enum Trait : uint8_t {
  kCountsGeneration = 1,     // metadata.generation
  kCreateOnUpdate = 2,       // PUT creates what is missing
  kNeedsRevision = 4,        // PUT without resourceVersion is Invalid
  kReturnsDeleted = 8,       // DELETE answers with the object instead of a Status
  kOrphansByDefault = 16,    // DELETE without a propagation policy
  kKeepsStatusOnCreate = 32  // nodes may be created with a status
};

// What a kind's objects may be called.
enum class NameRule : uint8_t { kSubdomain, kLabel, k1035, kPath, kAddress };

struct Subresource {
  std::string_view name;   // "status"
  std::string_view group;  // of the kind it takes or gives; empty for core
  std::string_view version;
  std::string_view kind;  // "Scale"
  const Schema* schema;   // null for streams (log, exec, ...)
  VerbMask verbs;
  std::string_view extra_verbs;  // "" or "connect" for streams: shown by discovery as get/create

  bool allows(Verb verb) const { return (verbs & verb_bit(verb)) != 0; }
};

struct Resource {
  std::string_view group;
  std::string_view version;
  std::string_view plural;
  std::string_view singular;
  std::string_view kind;
  std::string_view list_kind;
  bool namespaced;
  bool stored;      // false: reviews, bindings, ...: answered, never kept
  bool acted_on;    // a controller or agent of Skerry acts on it; false: writes are answered with a Warning
  bool has_status;  // has spec/status: status is reset on create and kept on update; generation counts spec changes
  const CustomKind* custom;  // made by a CustomResourceDefinition; null: built in
  VerbMask verbs;
  std::span<const std::string_view> short_names;
  std::span<const std::string_view> categories;
  std::span<const Subresource> subresources;
  std::span<const std::string_view> selectable_fields;  // beyond metadata.name and metadata.namespace
  const Schema* schema;                                 // never null
  std::string_view storage_version;                     // version in which objects are stored, usually == version
  // Same objects as another group or version (events.k8s.io/v1 events are v1 events; autoscaling/v1 and v2): the
  // row that owns the stored objects; null: this one.
  const Resource* stored_as;
  // What is said of built-in kinds by functions (kinds.h), of custom ones by their schema; null: nothing.
  void (*defaults)(Json& object);
  void (*check)(FieldErrors& errors, const Json& object, const Json* old);  // `old` null on create
  void (*check_status)(FieldErrors& errors, const Json& object, const Json& old);
  const Table* table;  // what `kubectl get` prints
  NameRule name_rule;
  uint8_t traits;  // Trait bits

  bool allows(Verb verb) const { return (verbs & verb_bit(verb)) != 0; }
  bool has(Trait trait) const { return (traits & trait) != 0; }
  const Subresource* subresource(std::string_view name) const;  // null if there is none
  Gvr gvr() const { return {std::string(group), std::string(version), std::string(plural)}; }
  std::string api_version() const { return gvr().api_version(); }
  // "deployments.apps".
  std::string group_resource() const { return gvr().group_resource(); }
  // "Deployment.apps", "Pod": as Invalid errors name it.
  std::string group_kind() const;
  bool is(std::string_view g, std::string_view k) const { return group == g && kind == k; }
};

// Built-in rows live forever (no ownership, no count); custom rows as long as someone holds them.
using ResourcePtr = std::shared_ptr<const Resource>;

}  // namespace skerry::api
