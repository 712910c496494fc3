// The one rule for calls that Skerry makes on behalf of a namespace: its own Services and pods, or by invitation.
//
// Servers and nodes call from where no NetworkPolicy stops them, so the target has to agree. A Service invites other
// namespaces by an annotation. For hosts outside the cluster an administrator does so, on the calling namespace.
// docs/reference/security.md has the rule for users.
#pragma once

#include <string>
#include <string_view>

#include "kube/client/client.h"
#include "lib/base/ip_address.h"

namespace skerry::client {

enum class CallKind { kAnalysis, kSource, kAuthUrl };

// On an object that was written by a user who cannot reach every Service anyway (control/admission/tenant_mark.h).
inline constexpr char kWrittenByTenant[] = "skerry.io/written-by-tenant";
bool is_written_by_tenant(const Json& object);

// May `service` be called for the namespace `caller`? The Forbidden error says how to invite it. Pure.
Status check_invitation(const Json& service, const std::string& caller, CallKind kind);

// `list` has names ("git.example.com", "*.example.com"), addresses, ranges, "public" and "*", between commas. Pure.
bool host_list_allows(std::string_view list, const std::string& host, const IpAddress& address);

// Applies the rule to the calls of one object. Thread-safe; the client outlives it.
class CallGuard {
 public:
  // `by_tenant`: a tenant may have chosen the target. Not for kAuthUrl, which names only Services.
  static Result<CallGuard> make(Client& client, CallKind kind, const std::string& ns, bool by_tenant);

  // The Service that `host` names, if it may be called. Null: it names none, so it is judged by may_connect().
  Result<api::ObjectPtr> service_named(const std::string& host) const;
  // To be asked for every address at the moment of connecting, also after a redirect.
  Status may_connect(const std::string& host, const IpAddress& address) const;
  bool lists_any_host() const { return !hosts_.empty(); }

 private:
  CallGuard(Client& client, CallKind kind, std::string ns, std::string hosts, bool by_tenant)
      : client_(&client), kind_(kind), ns_(std::move(ns)), hosts_(std::move(hosts)), by_tenant_(by_tenant) {}

  enum class Owner { kOutside, kOwnPod, kOtherPod };
  Result<Owner> owner_of_pod_address(const IpAddress& address) const;
  Result<Json> service_at(const IpAddress& address) const;  // null: none
  Status may_call(const Json& service, const std::string& host) const;
  bool lists_exactly(const std::string& host) const;

  Client* client_;
  CallKind kind_;
  std::string ns_, hosts_;
  bool by_tenant_;
};

}  // namespace skerry::client
