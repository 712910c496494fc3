// Backends: the pods of each target, and the connections to them that wait for a request. The loop's thread only.
#pragma once

#include "net/ingress/alarms.h"
#include "net/ingress/budget.h"
#include "net/ingress/limiter.h"
#include "net/ingress/password_checker.h"
#include "net/ingress/setup.h"
#include "net/ingress/wire.h"

namespace skerry::ingress {

class PodWire;

// How long a TCP handshake may take while another pod could be tried.
inline constexpr seconds kFailOverAfter{1};

struct Pod {
  Endpoint endpoint;
  std::string token;  // names it in a cookie
  std::vector<PodWire*> idle{};
  MonoTime avoided_until{};
  bool doubted = false;  // its last connection did not come about

  void note_unreached(MonoTime now);
  void note_reached() { doubted = false, avoided_until = {}; }
};
using PodPtr = std::shared_ptr<Pod>;

// It outlives setups, so a request that is tried again goes to the pods of that moment.
struct Backend {
  Target target{};
  http::SslContext tls{};
  std::shared_ptr<Tally> tally{};
  std::vector<PodPtr> pods{};
  size_t next = 0;
  size_t copies_under_way = 0;

  void set_endpoints(const std::vector<Endpoint>& endpoints);
  // That of the token, else each in turn; one that has failed lately only if all have. Null: it has none.
  // A doubted pod gets one caller at a time, who finds out for the others.
  // After a failure of `lost`, pods on other nodes come first.
  PodPtr choose(std::string_view token, MonoTime now, const Pod* lost = nullptr);
  // Whether a call that gives up on this pod would get another one that is not being avoided.
  bool has_alternative_to(const Pod& pod, MonoTime now) const;
  bool has(std::string_view token) const;
  // The token of the pod that this client gets, for as long as that pod is an endpoint and no new one takes it over.
  std::string token_for(std::string_view client) const;
};
using BackendPtr = std::shared_ptr<Backend>;

// What all requests share.
struct Switchboard {
  Wires wires;
  Setup setup{};
  std::vector<BackendPtr> backends{};  // by TargetId
  std::shared_ptr<const Mesh> mesh{};  // null: there is none
  Limiter limiter{};
  // Beyond these, HTTP/2 uploads keep the initial window, and responses are not compressed.
  Budget upload_windows{16 << 20}, compressors{8 << 20};
  // These are made when a request first needs them.
  std::shared_ptr<Alarms> alarms{};
  std::unique_ptr<PasswordChecker> checker{};

  void set(Setup next);
};

}  // namespace skerry::ingress
