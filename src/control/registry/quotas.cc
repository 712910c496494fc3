#include "control/registry/quotas.h"

#include <algorithm>

#include "control/registry/encoding.h"
#include "kube/api/quota.h"

namespace skerry::registry {

namespace {

constexpr char kQuotaPrefix[] = "/registry/resourcequotas/";

}  // namespace

struct Quotas::Charged {
  api::ObjectPtr quota;
  Json then;  // as it is after the write
};

Result<std::vector<Quotas::Charged>> Quotas::charge(const ObjectWrite& write) const {
  std::vector<Charged> charged;
  const auto [ns, name] = api::split_key(write.key);
  // An update changes nothing where objects are only counted; events are not.
  if (ns.empty() || write.collection == "events" ||
      (write.before && write.after && !api::quota_looks_into(write.collection)))
    return charged;
  const std::vector<api::ObjectPtr> quotas = find_("resourcequotas", ns);
  if (quotas.empty()) return charged;
  const Json before = write.before ? write.before->json() : Json();
  const int64_t now_s = std::chrono::floor<std::chrono::seconds>(clock_.now()).time_since_epoch().count();
  const auto lookup = [this, in = std::string_view(ns)](const api::Gvr& gvr, const std::string& wanted) {
    const bool of_pods = gvr == api::kPods;
    for (api::ObjectPtr& object : find_(of_pods ? gvr.resource : gvr.resource + "." + gvr.group, of_pods ? in : ""))
      if (object->meta().name == wanted) return std::move(object);
    return api::ObjectPtr();
  };
  const api::QuotaCharge charge{write.collection, write.before ? &before : nullptr, write.after, now_s, lookup};
  for (const api::ObjectPtr& quota : quotas) {
    if (write.collection == "resourcequotas" && quota->key() == write.key) continue;  // it goes
    Json then = quota->json();
    auto used = api::charge_quota(then, charge);
    if (!used) {
      ErrorDetails details;
      details.name = name;
      details.kind = write.collection.substr(0, write.collection.find('.'));
      details.group = write.collection.substr(std::min(details.kind.size() + 1, write.collection.size()));
      Error error(Reason::kForbidden,
                  std::string(write.collection) + " \"" + name + "\" is forbidden: " + used.error().message);
      error.details = std::make_shared<const ErrorDetails>(std::move(details));
      return error;
    }
    if (!*used) continue;
    then["status"]["used"] = std::move(**used);
    charged.push_back({quota, std::move(then)});
  }
  return charged;
}

Status Quotas::add_to(store::Transaction& transaction, const ObjectWrite& write) const {
  for (Charged& charged : TRY(charge(write))) {
    const Encoded encoded = TRY(encode(charged.then, charged.quota->managed_fields(), {}));
    transaction.operations.push_back({store::Operation::Kind::kPut, kQuotaPrefix + charged.quota->key(), encoded.bytes,
                                      charged.quota->meta().revision});
  }
  return {};
}

std::unique_lock<Mutex> Quotas::turn(const store::Transaction& transaction, std::string_view key) const {
  const auto is_charge = [](const store::Operation& operation) { return operation.key.starts_with(kQuotaPrefix); };
  if (std::none_of(transaction.operations.begin() + 1, transaction.operations.end(), is_charge)) return {};
  const std::string ns = api::split_key(key).first;
  return std::unique_lock(turns_[std::hash<std::string>()(ns) % turns_.size()]);
}

}  // namespace skerry::registry
