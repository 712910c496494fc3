// Annotations: what an Ingress asks for beyond its spec, in the words of ingress-nginx and Traefik. Pure.
#pragma once

#include "lib/json/json.h"
#include "net/ingress/references.h"
#include "net/ingress/table.h"

namespace skerry::ingress {

struct Annotated {
  Policy policy{};
  FiltersPtr filters{};
  bool patterns = false;           // its paths are regular expressions
  Target spoken{};                 // only how
  std::optional<Target> mirror{};  // without a port: the path's
  Mirror mirrored{};

  bool for_nginx = false, for_traefik = false;        // by its class; without one, Traefik's annotations count
  bool names_protocol = false;                        // `spoken` is from an annotation, not the default
  bool plain_only = false;                            // as in Route
  int64_t priority = 0;                               // the same
  Route::Match own_match = Route::Match::kBeginning;  // of paths that are ImplementationSpecific

  // These are for its hosts as a whole.
  std::optional<ClientCheck> clients{};
  std::optional<Stream> passthrough{};  // without shares

  // A canary adds these to the routes of another Ingress, whose policy holds.
  bool canary = false;
  Fraction share{};
  std::vector<Pin> pins{};

  std::vector<std::string> not_honoured{};  // unknown, or with a value that cannot be used
  std::vector<std::string> closed_by{};     // the same, of those that protect
  std::vector<std::string> idle{};          // "annotation: why", of known ones that have no effect as they are combined
};
// Pin::target, until it is known what these are.
inline constexpr TargetId kToMain = 0, kToCanary = 1;

// nginx's variables that are filled into the addresses of redirects.
inline constexpr std::string_view kAddressVariables[] = {"$scheme", "$host", "$http_host", "$request_uri",
                                                         "$escaped_request_uri"};

// A doorman's Service is added to the table's targets.
Annotated read_annotations(const Json& ingress, References& references, Table& table);

}  // namespace skerry::ingress
