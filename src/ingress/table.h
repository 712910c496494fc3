// Table: where requests go, and on what terms. It knows no kind of the API: those are translated into it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/ip_address.h"
#include "base/regex_groups.h"
#include "http/headers.h"

namespace skerry::ingress {

// A port of a Service, and how its pods are spoken to.
struct Target {
  std::string service{};  // "namespace/name"
  std::string port{};     // a name or a number
  bool tls = false, http2 = false;
  auto operator<=>(const Target&) const = default;
};
using TargetId = size_t;  // in Table::targets

struct Patience {
  seconds connect{5}, silence{60};
};

struct Cors {
  std::vector<std::string> origins{};  // "*", "https://shop.example", "https://*.example"
  http::Headers headers{};             // for those
};

// A Service that is asked whether a request may pass.
struct Doorman {
  TargetId target = 0;
  std::string host{}, path{};
  std::string sign_in{};               // where those go whom it does not know
  std::vector<std::string> headers{};  // of its answer, which the request takes along
};

struct Policy {
  bool closed = false;  // it asks for a protection that is not to be had
  std::vector<IpRange> allowed{}, denied{};
  enum class Https { kOptional, kWithCertificate, kAlways } https = Https::kOptional;
  std::string passwords{}, realm{};  // a Secret, "namespace/name"
  std::optional<Doorman> doorman{};
  std::optional<Cors> cors{};
  int redirect_status = 0;
  std::string redirect{}, app_root{};
  std::string rewrite{};                      // the new path, with $1 to $9
  std::string host{};                         // what pods are told; empty: what the client said
  std::string cookie{}, cookie_attributes{};  // keeps a client with its pod
  uint64_t most_body_bytes = UINT64_MAX;
  Patience patience{};
};

// Says yes to exactly `part` of any `whole` requests in a row. Only the proxy's thread asks.
struct Fraction {
  int64_t part = 0, whole = 100;
  mutable int64_t credit = 0;
  bool next() const;
};

// Some of a route's requests: of those that no branch before it has taken.
struct Branch {
  TargetId target = 0;
  Fraction share{};
};

// Where copies go.
struct Mirror {
  TargetId target = 0;
  Fraction share{};
  std::shared_ptr<const Regex> only{};  // searched in "METHOD PATH"

  bool takes(const std::string& method, const std::string& path) const {
    return (!only || only->search(method + " " + path)) && share.next();
  }
};

// Requests with this header or cookie go there, whatever the shares are.
struct Pin {
  bool cookie = false;
  std::string name{}, value{};
  std::shared_ptr<const Regex> pattern{};  // in place of the value
  TargetId target = 0;
};

struct Route {
  enum class Match { kExact, kSegments, kBeginning, kPattern, kRest };  // where paths are as long, the first wins
  Match match = Match::kRest;
  std::string path{};
  std::shared_ptr<const GroupedRegex> pattern{};
  std::string ns{};  // whose it is
  std::shared_ptr<const Policy> policy{};
  TargetId target = 0;  // of what neither pins nor branches take
  std::vector<Pin> pins{};
  std::vector<Branch> branches{};
  std::optional<Mirror> mirror{};

  std::optional<TargetId> pinned(const http::Headers& headers) const;
  TargetId next_target() const;
  // By policy->rewrite, escaped. None where that would climb out of its folder.
  std::optional<std::string> rewritten(std::string_view plain_path) const;
};

struct Host {
  std::vector<Route> routes{};               // the first that fits
  std::optional<std::string> certificate{};  // a Secret, "namespace/name"; empty: the proxy's own

  const Route* route(std::string_view plain_path) const;
};

struct Table {
  std::map<std::string, Host, std::less<>> hosts{};  // "shop.example", "*.example", and "" for all others
  std::vector<Target> targets{};

  const Host* host(std::string_view name) const;
  TargetId id_of(const Target& target);  // adds it if it is new

 private:
  std::map<Target, TargetId> ids_;
};

std::string wildcard_over(std::string_view host);  // "a.b.c" -> "*.b.c"
// Of a Host header: in lower case, without port and final dot. None if it is no host.
std::optional<std::string> plain_host(std::string_view header);
// A decoded path without doubled slashes. None with "." or ".." in it: proxy and pod might not read those alike.
std::optional<std::string> plain_path(std::string_view path);
std::string_view cookie_of(const http::Headers& headers, std::string_view name);
bool allows_origin(const Cors& cors, std::string_view origin);

}  // namespace skerry::ingress
