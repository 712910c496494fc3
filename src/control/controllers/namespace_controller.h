// NamespaceController: empties a namespace that is being deleted, then lets it go (its finalizer "kubernetes").
//
// Pods go first, so that they end while what they use (Secrets, ConfigMaps, ...) is still there. While another server
// (APIService) is away, and may keep something there, the namespace stays, and says so.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "control/controllers/part.h"
#include "kube/api/api_service.h"

namespace skerry::controllers {

// What is left in a namespace, and what went wrong; becomes the namespace's conditions.
struct NamespaceContent {
  std::map<std::string, int64_t> remaining;   // "pods." -> how many
  std::map<std::string, int64_t> finalizers;  // "example.com/x" -> on how many objects
  std::vector<std::string> failures;          // messages of deletions that failed
  std::vector<std::string> away;              // "example.com/v1": whose server does not answer
  bool empty() const { return remaining.empty() && failures.empty() && away.empty(); }
};
// Sets the five deletion conditions. True if anything but a time changed.
bool set_deletion_conditions(Json& status, const NamespaceContent& content, const std::string& now);

class NamespaceController final : public Part {
 public:
  // `remote_kinds` may be null.
  NamespaceController(Context& context, std::function<api::RemoteKinds()> remote_kinds);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  // Deletes one kind's objects and counts what stays.
  void empty_collection(const api::Gvr& gvr, const std::string& ns, NamespaceContent& content);

  const std::function<api::RemoteKinds()> remote_kinds_;
};

}  // namespace skerry::controllers
