// Workloads, their revisions and their pods, as far as a node has to understand them. Pure.
#pragma once

#include <string>
#include <vector>

#include "kube/api/object.h"
#include "ops/local_api/book.h"

namespace skerry::onsite {

// A revision is a ReplicaSet or a ControllerRevision.
int64_t revision_number(const Json& revision);
Json template_of_revision(const Json& revision);
bool is_revision_of(const Json& revision, const api::Meta& pod);
// One more for that template of the workload.
Json make_revision(const Json& workload, const Json& pod_template, int64_t number);
void renumber(Json& revision, int64_t number);

// Also by a ReplicaSet that is not known yet.
bool is_pod_of(const Json& workload, const api::Meta& pod);

// With those of the changes that are its own, wait for the server and have no conflict. `laid` gets them.
Json with_changes(Json object, const api::Gvr& gvr, const Changes& changes, std::vector<const Change*>* laid = nullptr);

// What has to be done to a pod of the template `from` so that it is one of `to`. The cluster's templates have passed no
// admission, only its pods have: so of what is not harmless only that which somebody without limits has set.
Fields pod_fields(const Json& from, const Json& to, const std::vector<const Change*>& laid);

// `model`, a pod that the API has admitted for this node, with those fields. It gets the model's tokens.
Json pod_like(const Json& model, const Fields& fields, const std::string& name, const std::string& uid,
              const std::string& now);
// Why there can be no such pod; empty if there can.
std::string obstacle_to_copy(const Json& model);

}  // namespace skerry::onsite
