// Pipeline: one API call from a Request value to a Response value: authorise, admit, registry.
//
// Authentication is the caller's: HTTP puts in who the connection is, LocalClient its component. All calls are
// thread-safe and block until the store has answered. log, exec, attach, portforward and proxy are streams and not
// here (connect.h).
#pragma once

#include <functional>
#include <memory>

#include "control/admission/plugin.h"
#include "control/apiserver/aggregation.h"
#include "control/apiserver/bearer_tokens.h"
#include "control/apiserver/flow_control.h"
#include "control/apiserver/warnings.h"
#include "control/audit/auditor.h"
#include "control/registry/registry.h"
#include "kube/api/catalog.h"
#include "kube/api/epoch_check.h"
#include "kube/api/request.h"
#include "kube/auth/authorizer.h"
#include "kube/auth/rbac.h"
#include "kube/auth/tokens.h"
#include "kube/tunnel/server_end.h"
#include "lib/base/clock.h"
#include "lib/base/metric_set.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

namespace skerry::apiserver {

class MetricsApi;

class Pipeline {
 public:
  // All of them outlive the pipeline.
  struct Parts {
    registry::Registry& registry;
    const api::Catalog& catalog;
    const auth::Authorizer& authorizer;
    const auth::Rbac& rbac;
    const admission::Chain& admission;
    const auth::TokenSigner& signer;
    const BearerTokens& tokens;
    Aggregation& aggregation;
    MetricsApi& metrics;
    tunnel::ServerEnd& tunnels;
    FlowControl& flow_control;
    const Clock& clock;
    Random& random;
    WallTime earliest{};                      // see auth::PkiOptions
    const audit::Auditor* auditor = nullptr;  // null: there is no audit log
    // Returns when the catalog is as the definitions in the registry say. May be empty.
    std::function<void()> settle_kinds{};
    bool has_webhook_authorizer = false;
  };
  explicit Pipeline(Parts parts) : p_(parts) {}

  // Before the first request of a node. Without it, their epoch checks are ignored.
  using EpochCheck = std::function<Result<api::epoch_check::Answer>(std::string_view node, std::string_view seen)>;
  void set_epoch_check(EpochCheck check) { epoch_check_ = std::move(check); }

  // Comes before anything is decided about a request, by whoever takes it: tokens, roles and kinds may have been made
  // or taken away at another server a moment ago. An Error as from Registry::catch_up(). `gvr`: what is asked for;
  // null: it may be about any kind.
  Status catch_up(const api::Gvr* gvr) const;

  // Any verb but watch. A request for an aggregated API is passed on to its server, which waits for the network.
  // `warnings` are filled also where it is refused. `record`, here and below: where the audit log is told of it; may be
  // null.
  Result<api::Response> handle(api::Request request, Warnings& warnings, audit::Record* record);
  // The same for a caller that can stream a large list, or commit a write itself (registry::Hooks). Both may be null.
  // With a `record`, every write is committed here.
  Result<api::Response> handle(api::Request request, Warnings& warnings, audit::Record* record,
                               registry::ListDelivery* delivery, std::optional<registry::DecidedWrite>* decided);
  // Authorises and begins a watch; see registry::Registry::watch about `wake`.
  Result<std::unique_ptr<registry::WatchStream>> watch(const api::Request& request, std::function<void()> wake);

  // Admission of a stream (connect.h) that is authorised: `request` addresses its subresource, `options` say what is
  // asked of it. Returns the options as admission has left them.
  Result<Json> admit_connection(const api::Request& request, Json options, Warnings& warnings,
                                audit::Record* record) const;

  // Forbidden unless `request.user` may do this.
  Status authorize(const api::Request& request, audit::Record* record = nullptr) const;
  // The row a request addresses; NotFound or MethodNotAllowed as Kubernetes answers them.
  Result<api::ResourcePtr> row_of(const api::Request& request) const;

  const auth::Authorizer& authorizer() const { return p_.authorizer; }
  const api::Catalog& catalog() const { return p_.catalog; }
  registry::Registry& registry() { return p_.registry; }
  const Aggregation& aggregation() const { return p_.aggregation; }
  MetricsApi& metrics() const { return p_.metrics; }
  tunnel::ServerEnd& tunnels() const { return p_.tunnels; }
  FlowControl& flow_control() const { return p_.flow_control; }
  const audit::Auditor* auditor() const { return p_.auditor; }
  // What LocalClient counts.
  MetricSet& client_metrics() { return client_metrics_; }
  // Of a request that comes from a part of this process; null where the audit log is told nothing of it.
  std::shared_ptr<audit::Record> record_of(const api::Request& request) const;

 private:
  // What goes along with one request.
  struct Passage {
    Warnings& warnings;
    audit::Record* record;
    MonoTime due;
    registry::ListDelivery* delivery = nullptr;
    std::optional<registry::DecidedWrite>* decided = nullptr;

    // What admission had to say, whatever it has decided.
    void note(const admission::Attempt& attempt) const;
  };

  Result<api::Response> carry_out(api::Request request, const Passage& passage);
  Result<api::Response> to_registry(const api::ResourcePtr& row, api::Request request, const Passage& passage);
  Result<api::Response> answer_review(const api::ResourcePtr& row, api::Request& request, const Passage& passage);
  Result<api::Response> answer_epoch_check(const api::ResourcePtr& row, const api::Request& request, Passage passage);
  Result<api::Response> issue_token(api::Request& request, const Passage& passage);
  Result<api::Response> bind_legacy(api::Request request, const Passage& passage);
  // By when a write that begins now is done, whoever admission asks.
  MonoTime due() const;
  // Both moments of admission (registry::Hooks).
  Status mutate(admission::Attempt attempt, Json& object, const Passage& passage) const;
  Status validate(admission::Attempt attempt, const Passage& passage) const;

  Json review_access(const api::UserInfo& user, const Json& spec) const;
  Json review_rules(const api::UserInfo& user, const std::string& ns) const;
  Json review_token(const Json& spec) const;

  Parts p_;
  EpochCheck epoch_check_;
  MetricSet client_metrics_;
};

}  // namespace skerry::apiserver
