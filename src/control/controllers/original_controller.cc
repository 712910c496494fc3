#include "control/controllers/original_controller.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kube/client/add_on.h"

namespace skerry::controllers {

OriginalController::OriginalController(client::Client& client, client::Cache& deployments, std::string image,
                                       std::function<void()> on_change)
    : client_(client), image_(std::move(image)) {
  deployments.add_handler(
      [this, on_change = std::move(on_change)](const api::ObjectPtr& before, const api::ObjectPtr& after) {
        if (note_deployment(before, after)) on_change();
      });
}

bool OriginalController::note_deployment(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  if (before && after && before->meta().uid == after->meta().uid &&
      before->meta().generation == after->meta().generation)
    return false;
  const bool names_image = after && after->bytes()->find(image_) != std::string::npos;
  const Json pod_spec = names_image ? json::find(after->json(), {"spec", "template", "spec"}) : Json();
  auto accounts = accounts_.lock();
  if (!runs_image(pod_spec)) return accounts->erase((after ? after : before)->key()) > 0;
  const Account account{after->meta().ns, json::str(pod_spec, "serviceAccountName", "default")};
  return std::exchange((*accounts)[after->key()], account) != account;
}

bool OriginalController::runs_image(const Json& pod_spec) const {
  return std::ranges::any_of(json::list_of(pod_spec, "containers"), [this](const Json& container) {
    std::string image = json::str(container, "image");
    image.resize(std::min(image.size(), image.find('@')));
    image.erase(0, image.rfind('/') + 1);
    return image.substr(0, image.find(':')) == image_;
  });
}

Result<bool> OriginalController::is_in_charge(const api::Gvr& gvr, const std::string& ns) const {
  std::set<Account> accounts;
  accounts_.with([&](const auto& all) {
    for (const auto& entry : all) accounts.insert(entry.second);
  });
  for (const Account& account : accounts) {
    const api::UserInfo user = client::service_account_identity(account.first, account.second);
    Json review;
    review["spec"] = json::object_of("user", user.name, "groups", user.groups);
    review["spec"]["resourceAttributes"] =
        json::object_of("verb", "patch", "group", gvr.group, "resource", gvr.resource, "namespace", ns);
    const api::ObjectPtr answer =
        TRY(client_.create({"authorization.k8s.io", "v1", "subjectaccessreviews"}, "", std::move(review)));
    if (json::boolean(answer->json(), {"status", "allowed"})) return true;
  }
  return false;
}

}  // namespace skerry::controllers
