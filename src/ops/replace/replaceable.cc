#include "ops/replace/replaceable.h"

#include <string>
#include <utility>

#include "kube/api/pod.h"
#include "kube/api/spare.h"
#include "kube/departure/check.h"
#include "lib/crypto/sha256.h"

namespace skerry::estate {
namespace {

constexpr const char* kAbandonCopies = "skerry.io/abandon-copies";
constexpr size_t kConfirmationDigits = 8;

// A confirmation is void once other volumes are at risk or the node has reported its status again.
std::string confirmation_of(const departure::Verdict& verdict, const Json& node) {
  const std::string heartbeat = json::str(api::find_condition(node, "Ready"), "lastHeartbeatTime");
  return crypt::sha256_hex(verdict.why_not() + heartbeat).substr(0, kConfirmationDigits);
}

}  // namespace

Status check_replaceable(client::Client& client, const api::Object& node, std::vector<departure::Voter> voters) {
  if (api::spare::is_asleep(node.json()))
    return Error(Reason::kConflict, node.meta().name +
                                        " is a spare that sleeps. It can be replaced if it fails to wake after "
                                        "`kubectl annotate --overwrite node " +
                                        node.meta().name + " " + api::spare::kScaleDownDisabled + "=true`");
  const api::List nodes = TRY(client.list(api::kNodes));
  const api::List volumes = TRY(client.list(api::kPersistentVolumes));
  const departure::Cluster cluster{departure::nodes_in(nodes.items), std::move(voters),
                                   departure::volumes_in(volumes.items)};
  const std::string& name = node.meta().name;
  const departure::Verdict verdict = departure::check(cluster, name, departure::Action::kReplace);
  const Json value = node.json();
  const std::string confirmation = confirmation_of(verdict, value);
  if (verdict.allows() || json::str(value, {"metadata", "annotations", kAbandonCopies}) == confirmation) return {};
  return Error(Reason::kConflict,
               verdict.why_not() +
                   " If the machine is lost for good, give up that data with `kubectl annotate --overwrite node " +
                   name + " " + kAbandonCopies + "=" + confirmation + "` and try again");
}

Status check_deleted_node_replaceable(client::Client& client, const std::string& name) {
  // The server drops the copies of a deleted Node, unless it has no other that is in sync.
  const api::List volumes = TRY(client.list(api::kPersistentVolumes));
  departure::Cluster cluster{.volumes = departure::volumes_in(volumes.items)};
  // Such a claim waits for a decision by itself, and without the Node there is no place for a confirmation.
  for (departure::Volume& volume : cluster.volumes) volume.is_unconfirmed = false;
  if (departure::check(cluster, name, departure::Action::kReplace).allows()) return {};
  return Error(Reason::kConflict, "The deleted node " + name +
                                      " has the last in-sync copy of a volume. Start it again, and wait until another "
                                      "copy is in sync. If the machine is lost for good, give up that data with the "
                                      "command that `kubectl describe pvc -A` shows, and try again");
}

}  // namespace skerry::estate
