#include "delivery/fleet/site/shared_bundles.h"

#include "delivery/fleet/replication/secret_data.h"
#include "delivery/fleet/site/registration.h"
#include "delivery/fleet/site/site.h"
#include "lib/base/log.h"

namespace skerry::fleet {
namespace {

// The site's names for the bundle that waits and the one that runs.
constexpr char kWaitingBundle[] = "next", kRunningBundle[] = "taken";

std::string revision_in_note(const std::string& note) {
  return Order::from_json(json::parse_json(note).value_or(Json())).revision;
}

}  // namespace

SharedBundles::SharedBundles(client::AddOnContext& context, tree::Store& store)
    : client_(context.client),
      store_(store),
      shared_(context.client, "site"),
      controller_("site-bundles", *this, context.executor) {}

Result<bool> SharedBundles::is_enabled() {
  return is_stored_object(TRY(read_or_new(client_, api::kSecrets, kRegistrationSecret)));
}

void SharedBundles::restore() {
  if (Status copied = copy_from_cluster(); !copied)
    LOG_WARN("site", "cannot load the last leader's bundles, so the hub sends them again: " << copied.error().message);
}

Status SharedBundles::copy_from_cluster() {
  auto roots = TRY(shared_.roots());
  if (roots.empty() || !TRY(store_.roots()).empty()) return {};
  // An older version may have led since they were copied, and they must not undo what it applied.
  const std::string applied = json::str(TRY(read_or_new(client_, api::kConfigMaps, kStatusMap)), {"data", "revision"});
  const auto is_applied = [&](const char* name) {
    return roots.contains(name) && revision_in_note(roots[name].note) == applied;
  };
  if (!applied.empty() && !is_applied(kRunningBundle) && !is_applied(kWaitingBundle)) return {};
  for (const auto& [name, root] : roots) TRY(shared_.copy_to(store_, name));
  return {};
}

// A bundle that does not fit must not keep the site from applying it.
Status SharedBundles::put(const std::string& name, const tree::Tree& bundle, const std::string& note) {
  Status copied = shared_.put(name, bundle, note);
  if (copied || copied.error().is(Reason::kServiceUnavailable)) return copied;
  LOG_WARN("site", "cannot copy a bundle to the other servers: " << copied.error().message);
  return shared_.keep_only({});
}

Status SharedBundles::add(const Order& order, const tree::Tree& bundle, const std::function<Status()>& accept) {
  const MutexLock lock(copying_);
  const auto running = store_.root(kRunningBundle);
  if ((!running || running->digest != bundle.digest()) && TRY(is_enabled()))
    TRY(put(kWaitingBundle, bundle, json::dump(order.to_json())));
  return accept();
}

Result<client::Outcome> SharedBundles::reconcile(const client::Key& /*key*/) {
  if (!TRY(is_enabled())) return client::Outcome{};
  const MutexLock lock(copying_);
  const std::vector<std::string> names = TRY(store_.roots());
  for (const std::string& name : names) {
    const tree::Store::Root root = TRY(store_.root(name));
    TRY(put(name, TRY(store_.load(root.digest)), root.note));
  }
  TRY(shared_.keep_only({names.begin(), names.end()}));
  return client::Outcome{};
}

}  // namespace skerry::fleet
