// How a node hears that it should come for other certificates, at no cost: each of its watches is answered with this
// header (auth::Pki::node_terms), and all of them begin anew when the server does.
#pragma once

namespace skerry::api {

inline constexpr const char* kNodeTermsHeader = "Skerry-Terms";

}  // namespace skerry::api
