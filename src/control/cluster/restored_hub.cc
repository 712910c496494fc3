#include "control/cluster/restored_hub.h"

#include "kube/api/restored_hub.h"
#include "lib/base/random.h"
#include "lib/json/json.h"
#include "lib/os/files.h"
#include "lib/os/if_present.h"

namespace skerry::app {
namespace {

Result<bool> has_led_hub(const Layout& layout) { return os::is_present(layout.server_dir() + "/tls/hub-ca.crt"); }

Status write_restored_hub_note(const Layout& layout, const std::string& snapshot) {
  return os::write_file_atomic(layout.server_dir() + "/restored-hub", snapshot, 0600);
}

}  // namespace

Status note_restored_hub(const Layout& layout, const std::string& snapshot) {
  return TRY(has_led_hub(layout)) ? write_restored_hub_note(layout, snapshot) : Status();
}

Status mark_restored_hub(const Layout& layout, store::Store& store, const Clock& clock, const std::string& snapshot) {
  if (!TRY(has_led_hub(layout)) && TRY(store.read("/registry/fleets.skerry.io/", "", 1)).values.empty()) return {};
  if (!snapshot.empty()) TRY(write_restored_hub_note(layout, snapshot));
  const Json metadata = json::object_of("name", api::kRestoredHubMap, "namespace", "kube-system", "uid",
                                        SystemRandom().uuid(), "creationTimestamp", format_rfc3339(clock.now()));
  const Json map = json::object_of("apiVersion", "v1", "kind", "ConfigMap", "metadata", metadata);
  store::Transaction create;
  create.deletes = true;  // A full store accepts it too.
  create.operations.push_back({store::Operation::Kind::kPut,
                               std::string("/registry/configmaps/kube-system/") + api::kRestoredHubMap,
                               make_bytes(json::dump(map)), /*expected=*/0});
  const Result<int64_t> created = store.commit(std::move(create));
  return created || created.error().is(Reason::kConflict) ? Status() : created.error();
}

}  // namespace skerry::app
