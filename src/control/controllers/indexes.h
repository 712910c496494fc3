// How the pods of a node, and the objects of an owner, are found in their cache without a look at all the others.
#pragma once

#include <string>
#include <vector>

#include "kube/api/object.h"
#include "kube/client/cache.h"

namespace skerry::controllers {

// Each finds what it is for only where the index was added, before the cache is started. Adding it twice is nothing
// new.
void index_pods_by_node(client::Cache& pods);
std::vector<api::ObjectPtr> pods_of_node(const client::Cache& pods, const std::string& node);

void index_by_owner(client::Cache& objects);
// Those whose controller it is.
std::vector<api::ObjectPtr> owned_by(const client::Cache& objects, const api::Meta& owner);
// Those that have none, and could be adopted.
std::vector<api::ObjectPtr> orphans_in(const client::Cache& objects, const std::string& ns);

// Both, for claim().
std::vector<api::ObjectPtr> owned_or_orphaned(const client::Cache& objects, const api::Meta& owner);

void index_by_label(client::Cache& objects);
// The key in that index, and the objects that have it, in the order of their names.
std::string label_key(std::string_view ns, std::string_view label, std::string_view value);
std::vector<api::ObjectPtr> with_label(const client::Cache& objects, const std::string& key);

}  // namespace skerry::controllers
