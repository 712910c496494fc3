// The controller of k3s' HelmChart and HelmChartConfig: it keeps what translation.h says, owned by the HelmChart.
//
// Who writes one may act as the account that applies it (control/admission/application_rights.cc). So credentials are
// read as that account, and nothing is changed that belongs to somebody else.
#pragma once

#include "delivery/gitops/part.h"

namespace skerry::gitops {

api::Gvr helm_charts_gvr();
api::Gvr helm_chart_configs_gvr();

Result<std::unique_ptr<client::AddOn>> make_helm_charts(client::AddOnContext& context, Sources& sources);  // a Guest

// Adds the credentials and CAs that the spec of a HelmChart names.
Status add_chart_credentials(client::Client& client, const std::string& ns, const Json& spec, source::Secret& out);
Result<tree::Tree> unpack_inline_chart(const std::string& archive);

}  // namespace skerry::gitops
