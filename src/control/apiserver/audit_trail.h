// AuditTrail: requests as the audit log is told of them, whether they come over HTTP or from a part of this process.
#pragma once

#include <string>

#include "control/apiserver/route.h"
#include "control/audit/auditor.h"
#include "kube/api/request.h"
#include "kube/api/resource.h"
#include "lib/http/server.h"

namespace skerry::apiserver {

// `id`: the answer's Audit-Id. `user`: who sent it, whomever he impersonates.
audit::Asked asked_over_http(const http::Request& request, const Route& route, const api::UserInfo& user,
                             std::string id, WallTime now);
audit::Asked asked_in_process(const api::Request& request, std::string id, WallTime now);
// What somebody has tried who could not show who he is.
std::string failed_credentials(const http::Request& request);

// Tells the body of a request, and what came of it.
void record_request(audit::Record& record, const api::Request& request);
void record_response(audit::Record& record, const Result<api::Response>& response, const api::Resource* row,
                     WallTime now);

}  // namespace skerry::apiserver
