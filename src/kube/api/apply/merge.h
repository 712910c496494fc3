// Merging what is applied into what is there, and taking fields out of it.
#pragma once

#include <string>
#include <vector>

#include "kube/api/apply/compare.h"

namespace skerry::api {

// What `applied` says wins; what only `live` has stays. Lists by key take the order of `applied`; elements that only
// the live list has keep their place among the others. Expects what faults_of() has nothing to say about.
Json merge(const MergeType& type, Json live, const Json& applied);

// `value` without the fields and elements of the set. What loses everything becomes null, unless it is a member of
// `kept`.
void remove_fields(const MergeType& type, Json& value, const FieldSet& gone, const FieldSet& kept = {});

// Where `applied` does not fit its type, by path: `.spec.foo: field not declared in schema`.
std::vector<std::string> faults_of(const MergeType& type, const Json& applied);

// With the named fields above what is in the set: who owns `spec.strategy.type` has a say in `spec.strategy`.
FieldSet with_named_fields(const MergeType& type, const FieldSet& set);

// The set in the terms of today's schema, where a list or map has since become atomic.
FieldSet adapted(const MergeType& type, const FieldSet& set);

}  // namespace skerry::api
